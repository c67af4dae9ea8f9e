package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

func init() {
	cases["the order of a directory"] = func() {
		fmt.Println(must(fillDirectory(6, "").Readdirnames(0)))
	}

	cases["a long directory"] = func() {
		dir := fillDirectory(300, strings.Repeat("x", 100))
		show("no room", errorOf(unix.Getdents(int(dir.Fd()), make([]byte, 8))))
		first := must(dir.Readdirnames(5))
		must(dir.Seek(0, io.SeekStart))
		all := must(dir.Readdirnames(0))
		show("rewound", slices.Equal(first, all[:5]), len(all), errorOf(dir.Readdirnames(1)))
		slices.Sort(all)
		show("distinct", len(slices.Compact(all)))
		show("removed", os.RemoveAll("dir"))
	}
}

// fillDirectory creates the directory "dir" with numbered files, and opens it.
func fillDirectory(files int, prefix string) *os.File {
	check(os.Mkdir("dir", 0o755))
	for i := range files {
		check(os.WriteFile(fmt.Sprint("dir/", prefix, i), nil, 0o644))
	}
	return must(os.Open("dir"))
}
