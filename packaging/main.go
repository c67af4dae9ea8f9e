// Command packaging builds what people install: `make install` and `make package` call it. It is a module of its own, so
// that nobody who builds Senkei compiles the writers of packages.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
)

// platform is an operating system and an architecture, in the words of the Go tool.
type platform struct{ os, arch string }

func (p platform) String() string { return p.os + "/" + p.arch }

// everywhere are the platforms that `make package` builds for.
const everywhere = "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64"

func main() {
	root := flag.String("root", ".", "the `FOLDER` of Senkei's source tree")
	version := flag.String("version", "devel", "what --version says")
	to := flag.String("install", "", "install for this machine below the `FOLDER`, such as /usr/local, instead of writing packages")
	dist := flag.String("to", "dist", "the `FOLDER` that takes the packages")
	only := flag.String("platforms", everywhere, "which platforms to write packages for")
	flag.Parse()
	for _, path := range []*string{root, dist, to} {
		if *path != "" {
			*path, _ = filepath.Abs(*path) // it fails only where the working directory is gone
		}
	}
	b := builder{root: *root, version: *version, dir: filepath.Join(*dist, "build")}
	err := errors.Join(os.MkdirAll(b.dir, 0o755), b.page())
	switch {
	case err != nil:
	case *to != "":
		err = b.install(*to)
	default:
		for _, name := range strings.Split(*only, ",") {
			if err = b.write(*dist, name); err != nil {
				break
			}
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

// install puts the tree of this machine's platform below a folder.
func (b builder) install(to string) error {
	tree, err := b.stage(platform{runtime.GOOS, runtime.GOARCH})
	if err != nil {
		return err
	}
	if err := copyTree(tree, to); err != nil {
		return err
	}
	fmt.Println("Installed", filepath.Join(to, "bin", "senkei"))
	return nil
}

// write writes the packages of one platform.
func (b builder) write(dist, name string) error {
	os, arch, _ := strings.Cut(name, "/")
	p := platform{os, arch}
	tree, err := b.stage(p)
	if err != nil {
		return err
	}
	base := filepath.Join(dist, fmt.Sprintf("senkei-%s-%s-%s", number(b.version), os, arch))
	switch os {
	case "windows":
		return written(writeZip(base+".zip", tree), base+".zip")
	case "linux":
		for _, format := range []string{"deb", "rpm"} {
			if err := written(writeSystemPackage(base+"."+format, format, tree, p, b.version), base+"."+format); err != nil {
				return err
			}
		}
	}
	return written(writeTar(base+".tar.gz", tree), base+".tar.gz")
}

func written(err error, path string) error {
	if err == nil {
		fmt.Println("Wrote", path)
	}
	return err
}

// numbered matches a version that begins with a number, as the managers of packages want it.
var numbered = regexp.MustCompile(`^v?(\d+(\.\d+)*.*)$`)

// number is the version in a form that package managers can sort: the tag's version, or 0 and the commit.
func number(version string) string {
	if m := numbered.FindStringSubmatch(version); m != nil && strings.Contains(m[1], ".") {
		return m[1]
	}
	return "0.0.0+" + strings.ReplaceAll(version, "-", ".")
}
