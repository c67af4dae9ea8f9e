// Command overlaylint runs go vet and staticcheck on the code that the simulation's overlay adds to the standard library.
//
//	overlaylint STATICCHECK
//
// That code compiles only as part of its packages, and staticcheck knows no overlays. So overlaylint makes a GOROOT that
// has the overlay's files, and symbolic links to all others.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"senkei/internal/gosim/overlay"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: overlaylint STATICCHECK")
	}
	if err := run(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func run(staticcheck string) error {
	installed, files, err := overlay.Files(context.Background())
	if err != nil {
		return err
	}
	root, err := os.MkdirTemp("", "senkei-goroot-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(root)
	for path, text := range files {
		path = filepath.Join(root, strings.TrimPrefix(path, installed))
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			return err
		}
	}
	if err := linkMissing(installed, root); err != nil {
		return err
	}
	for _, arch := range overlay.Architectures {
		// The arguments of a system call are numbers, so the overlay cannot avoid converting them to pointers.
		err = errors.Join(err, lint(root, arch, "go", "vet", "-unsafeptr=false"), lint(root, arch, staticcheck, "-tests=false"))
	}
	return err
}

// linkMissing gives the tree to a symbolic link for each file or directory that only the tree from has.
func linkMissing(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		original, link := filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())
		info, err := os.Lstat(link)
		switch {
		case strings.HasSuffix(link, "_test.go"): // go vet would compile all that the tests import
			continue
		case err != nil:
			err = os.Symlink(original, link)
		case info.IsDir():
			err = linkMissing(original, link)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

var (
	finding = regexp.MustCompile(`^\s*\S+\.(go|s):\d+|^# `)
	// The names of all added files begin with "sim".
	ourFinding = regexp.MustCompile(`^\S*/sim\w*\.go:|\(compile\)`)
)

// lint runs a linter. It returns its output as an error, apart from the findings in Go's own files.
func lint(root, arch, linter string, args ...string) error {
	cmd := exec.Command(linter, append(args, "-tags=faketime", "runtime", "syscall")...)
	cmd.Env = append(os.Environ(), "GOROOT="+root, "GOTOOLCHAIN=local", "GOOS=linux", "GOARCH="+arch)
	output, err := cmd.CombinedOutput()
	if len(output) == 0 {
		return err
	}
	var ours strings.Builder
	for line := range strings.Lines(string(output)) {
		if ourFinding.MatchString(line) || !finding.MatchString(line) {
			ours.WriteString(line)
		}
	}
	if ours.Len() > 0 {
		return fmt.Errorf("%s, on internal/gosim/overlay/added for %s:\n%s", filepath.Base(linter), arch, &ours)
	}
	return nil
}
