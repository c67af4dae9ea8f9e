// Package faultfs is the disk of one node: a directory in which everything that a program writes
// is there for all to read at once, but outlives a loss of power only as far as it was synced. It
// can also be slow, stall, fail, fill up, rot, and be what it was before. It needs FUSE and root,
// and knows neither nodes nor containers. Start at New; Available says whether it can be had.
//
//	disk.go      Disk: mounted, taken away, mounted again
//	node.go      what is done to files and directories, each noted before it is carried out
//	file.go      open files
//	content.go   what the disk would hold of files
//	names.go     what the disk would hold of directories
//	loss.go      a loss of power: the disk becomes what it would hold
//	syncs.go    calls of sync and syncfs, which FUSE does not report
//	trouble.go   slow, stalled, failing and full disks, for some files or all
//	damage.go    disks that rot, and disks put back to what they were
//	probe.go     own writes, to see what a disk does
package faultfs
