package child

// Isolation gives a program a view of the file system in which every real file is read-only, except for those in its
// writable mounts. The view needs no privilege, and vanishes with the program's last descendant.
//
// It guards against accidents, and is no sandbox: the network, devices and other processes are the real ones.
type Isolation struct {
	// Mounts may be in any order. A mount that lies within another appears on top of it.
	Mounts []Mount
}

// A Mount shows the real file or directory Source at the absolute path Target. If Target does not exist, it must lie
// within a writable mount, where it is created.
type Mount struct {
	Source, Target string
	Writable       bool
}
