package main

import (
	"fmt"
	"os"
	"strings"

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

	cases["an empty path outside the node's folders"] = func() {
		check(os.Chdir("/usr"))
		show("create", openAndClose("", unix.O_CREAT|unix.O_WRONLY))
		show("create exclusively", openAndClose("", unix.O_CREAT|unix.O_EXCL))
		show("change", unix.Truncate("", 0), unix.Chmod("", 0o755), unix.Chown("", -1, -1), unix.UtimesNano("", nil))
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
}
