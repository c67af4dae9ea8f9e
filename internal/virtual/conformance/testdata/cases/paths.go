package main

import (
	"fmt"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// pathCalls holds a call for each way of resolving a path.
var pathCalls = []struct {
	name string
	call func(path string) error
}{
	{"stat", func(path string) error { return errorOf(os.Stat(path)) }},
	{"lstat", func(path string) error { return errorOf(os.Lstat(path)) }},
	{"readlink", func(path string) error { return errorOf(os.Readlink(path)) }},
	{"open without following", func(path string) error { return openAndClose(path, unix.O_NOFOLLOW) }},
	{"create", func(path string) error { return openAndClose(path, unix.O_CREAT|unix.O_WRONLY) }},
	{"create exclusively", func(path string) error { return openAndClose(path, unix.O_CREAT|unix.O_EXCL) }},
	{"mkdir", func(path string) error { return unix.Mkdir(path, 0o755) }},
	{"unlink", unix.Unlink},
	{"rmdir", unix.Rmdir},
	{"rename", func(path string) error { return unix.Rename(path, "renamed") }},
	{"link", func(path string) error { return unix.Link(path, "linked") }},
	{"chdir", unix.Chdir},
}

func openAndClose(path string, flags int) error {
	fd, err := unix.Open(path, flags, 0o644)
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// enterNewTree makes a directory with files and links of all kinds, and changes into it.
func enterNewTree(parent string) {
	dir := must(os.MkdirTemp(parent, ""))
	check(os.Chdir(dir))
	check(os.MkdirAll("dir/sub", 0o755))
	check(os.WriteFile("file", nil, 0o644))
	for link, target := range map[string]string{"to-sub": "dir/sub", "to-file": dir + "/file", "dangling": "new", "loop": "loop"} {
		check(os.Symlink(target, link))
	}
}

func init() {
	cases["resolving paths"] = func() {
		top := must(os.Getwd())
		for _, path := range []string{
			"", "file", "file/", "file/..", "dir//sub/", "dir/sub/.", "new/", "new/../file", "to-sub/", "to-sub/../sub",
			"to-file", "dangling", "loop", strings.Repeat("x", 256),
		} {
			for _, c := range pathCalls {
				enterNewTree(top)
				show(fmt.Sprintf("%s %.20q", c.name, path), c.call(path))
			}
		}
	}

	cases["the working directory"] = func() {
		top := must(unix.Getwd())
		saved := must(os.Open("."))
		check(os.Mkdir("dir", 0o755))
		check(os.Chdir("dir"))
		show("after chdir", strings.TrimPrefix(must(unix.Getwd()), top))
		show("short buffer", errorOf(unix.Getcwd(make([]byte, 2))))
		check(os.Rename("../dir", "../moved"))
		show("after a rename", strings.TrimPrefix(must(unix.Getwd()), top))
		check(saved.Chdir())
		show("after fchdir", must(unix.Getwd()) == top)
		check(os.Chdir("/.."))
		show("at the root", must(unix.Getwd()), os.WriteFile(top[1:]+"/file", nil, 0o644))
		show("bad descriptor", unix.Mkdirat(999, "dir", 0o755))
	}

	cases["temporary files, home and devices"] = func() {
		check(os.Symlink(os.TempDir(), "temp"))
		check(os.WriteFile("temp/file", []byte("through a link"), 0o644))
		show("temporary", string(must(os.ReadFile(os.TempDir()+"/file"))))
		show("home", os.MkdirAll(must(os.UserCacheDir())+"/store", 0o755))
		show("null", os.WriteFile(os.DevNull, []byte("nothing"), 0))
		check(os.WriteFile("/dev/stderr", []byte("to the log\n"), 0))
	}

	cases["modes and owners"] = func() {
		file := must(os.Create("file"))
		show("chmod", os.Chmod("file", 0o600), must(file.Stat()).Mode())
		show("fchmod", file.Chmod(0o640), must(file.Stat()).Mode())
		show("chown", os.Chown("file", os.Getuid(), -1), file.Chown(os.Getuid(), -1))
		show("access", unix.Access("file", unix.X_OK), unix.Faccessat(unix.AT_FDCWD, "file", unix.W_OK, unix.AT_EACCESS))
		check(os.Symlink("file", "link"))
		show("chmod of a link", unix.Fchmodat(unix.AT_FDCWD, "link", 0o600, unix.AT_SYMLINK_NOFOLLOW))
		show("touch", unix.UtimesNano("file", nil))
	}

	cases["renames with flags"] = func() {
		check(os.WriteFile("a", []byte("first"), 0o644))
		check(os.WriteFile("b", []byte("second"), 0o644))
		show("no replacing", unix.Renameat2(unix.AT_FDCWD, "a", unix.AT_FDCWD, "b", unix.RENAME_NOREPLACE))
		check(unix.Renameat2(unix.AT_FDCWD, "a", unix.AT_FDCWD, "b", unix.RENAME_EXCHANGE))
		show("exchanged", string(must(os.ReadFile("a"))), string(must(os.ReadFile("b"))))
	}

	cases["making a device"] = func() {
		null := int(unix.Mkdev(1, 3))
		fmt.Println(unix.Mknod("null", unix.S_IFCHR|0o600, null))
	}

	cases["renaming a temporary file"] = func() { fmt.Println(unix.Rename(must(os.CreateTemp("", "")).Name(), "file")) }

	cases["statfs by path"] = func() {
		var stat unix.Statfs_t
		check(unix.Statfs(must(os.Getwd()), &stat))
		show("has room", stat.Bavail > 0)
		show("missing", unix.Statfs("missing", &stat))
	}

	cases["legacy calls"] = func() {
		var stat unix.Stat_t
		target := make([]byte, 8)
		times := unsafe.Pointer(&[2]unix.Timeval{{Sec: 1}, {Sec: 2}})
		must(rawCall(unix.SYS_MKDIR, "dir", 0o700))
		must(unix.Write(must(rawCall(unix.SYS_CREAT, "dir/old", 0o600)), []byte("data")))
		must(rawCall(unix.SYS_RENAME, "dir/old", "dir/new"))
		must(rawCall(unix.SYS_LINK, "dir/new", "file"))
		must(rawCall(unix.SYS_SYMLINK, "file", "link"))
		must(rawCall(unix.SYS_CHMOD, "link", 0o640))
		must(rawCall(unix.SYS_CHOWN, "link", -1, -1))
		must(rawCall(unix.SYS_LCHOWN, "link", -1, -1))
		must(rawCall(unix.SYS_UTIMES, "link", times))
		must(rawCall(unix.SYS_FUTIMESAT, unix.AT_FDCWD, "link", times))
		must(rawCall(unix.SYS_MKNOD, "empty", unix.S_IFREG|0o600))
		must(rawCall(unix.SYS_PIPE, unsafe.Pointer(new([2]int32))))
		must(rawCall(unix.SYS_STAT, "link", unsafe.Pointer(&stat)))
		show("stat", stat.Mode, stat.Size, stat.Nlink)
		must(rawCall(unix.SYS_LSTAT, "link", unsafe.Pointer(&stat)))
		show("lstat", stat.Mode)
		n := must(rawCall(unix.SYS_READLINK, "link", unsafe.Pointer(&target[0]), len(target)))
		show("readlink", string(target[:n]))
		fd := must(rawCall(unix.SYS_DUP2, must(rawCall(unix.SYS_OPEN, "link", unix.O_RDONLY)), 100))
		must(rawCall(unix.SYS_READAHEAD, fd, 0, 4))
		show("open", fd, must(unix.Read(fd, target)))
		must(rawCall(unix.SYS_UNLINK, "dir/new"))
		must(rawCall(unix.SYS_RMDIR, "dir"))
		show("access", errorOf(rawCall(unix.SYS_ACCESS, "dir", 0)), errorOf(rawCall(unix.SYS_ACCESS, "file", unix.R_OK)))
	}
}
