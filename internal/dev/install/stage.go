package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"senkei/internal/course/play/page"
)

// builder builds the tree of files that a package installs: binaries, licences, man pages and shell
// completions. To ship another file, add it in the stage method.
//
// version is the text that --version will print, and dir is an empty output directory.
type builder struct{ version, dir string }

// tags lists the build tags for packaged binaries. They add two optional features to the binary: the
// Kubernetes client, and the player (a web page that runs the simulator interactively). Without the tags,
// senkei would build those features at run time, which needs the Go toolchain.
const tags = "kubernetes,player"

// buildPlayerPage generates the compressed HTML page that is embedded in binaries built with the "player" tag.
func buildPlayerPage() error {
	text, err := page.Build(context.Background(), ".", "")
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level is a valid one
	if _, err := w.Write(text); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join("cmd", "senkei", "internal", "coursecmd", "senkei-play.html.gz"), packed.Bytes(), 0o644)
}

// stage builds the installation tree for a platform, and returns its folder. The tree has the same layout as /usr, with
// bin and share folders.
func (b builder) stage(p platform) (string, error) {
	tree := filepath.Join(b.dir, p.os+"-"+p.arch)
	if err := buildPlayerPage(); err != nil {
		return "", err
	}
	if err := b.buildBinaries(p, filepath.Join(tree, "bin")); err != nil {
		return "", err
	}
	if err := copyLicences(p, filepath.Join(tree, "share", "doc", "senkei")); err != nil {
		return "", err
	}
	senkei := filepath.Join(tree, "bin", p.executable())
	if p != host {
		senkei = filepath.Join(b.dir, host.executable())
		if err := b.buildBinary(host, senkei); err != nil {
			return "", err
		}
	}
	return tree, writeManuals(senkei, filepath.Join(tree, "share"))
}

// buildBinaries builds the senkei command for platform p into the folder bin. Containers need a Linux
// binary, so the folder also gets:
//   - on Linux, the symbolic links senkei-node and senkei-agent, which point to the same binary;
//   - on other platforms, two extra builds, for linux/amd64 and linux/arm64.
func (b builder) buildBinaries(p platform, bin string) error {
	if p.os == "linux" {
		if err := b.buildBinary(p, filepath.Join(bin, "senkei")); err != nil {
			return err
		}
		// The binary acts as senkei-node or senkei-agent when it is started under that name.
		return errors.Join(os.Symlink("senkei", filepath.Join(bin, "senkei-node")),
			os.Symlink("senkei", filepath.Join(bin, "senkei-agent")))
	}
	if err := b.buildBinary(p, filepath.Join(bin, p.executable())); err != nil {
		return err
	}
	for _, arch := range []string{"amd64", "arm64"} {
		if err := b.buildBinary(platform{"linux", arch}, filepath.Join(bin, "senkei-linux-"+arch)); err != nil {
			return err
		}
	}
	return nil
}

func (b builder) buildBinary(p platform, path string) error {
	return run(os.Stdout, p, "go", "build", "-tags", tags, "-ldflags=-s -w -X main.version="+b.version, "-o",
		path, "./cmd/senkei")
}

// writeManuals writes the man pages and shell completions into the directory share. They are the same for
// all platforms, so it generates them with senkei, a binary for this machine.
func writeManuals(senkei, share string) error {
	man := filepath.Join(share, "man", "man1")
	if err := os.MkdirAll(man, 0o755); err != nil {
		return err
	}
	if err := run(os.Stdout, host, senkei, "manual", man); err != nil {
		return err
	}
	for shell, path := range map[string]string{
		"bash": "bash-completion/completions/senkei", "zsh": "zsh/site-functions/_senkei",
		"fish": "fish/vendor_completions.d/senkei.fish",
	} {
		var text bytes.Buffer
		if err := run(&text, host, senkei, "completion", shell); err != nil {
			return err
		}
		if err := writeFile(filepath.Join(share, path), text.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// licenceFile matches the names of a module's licence files.
var licenceFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)`)

// copyLicences copies the licence files of all modules in the binary.
func copyLicences(p platform, to string) error {
	var modules bytes.Buffer
	err := run(&modules, p, "go", "list", "-deps", "-tags", tags, "-f",
		"{{with .Module}}{{if not .Main}}{{.Path}} {{.Dir}}{{end}}{{end}}", "./cmd/senkei")
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	for line := range strings.Lines(modules.String()) {
		path, dir, found := strings.Cut(strings.TrimSpace(line), " ")
		if !found || seen[path] {
			continue
		}
		seen[path] = true
		files, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		has := false
		for _, f := range files {
			if f.IsDir() || !licenceFile.MatchString(f.Name()) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(dir, f.Name()))
			if err != nil {
				return err
			}
			has = true
			if err := writeFile(filepath.Join(to, "licences", filepath.FromSlash(path), f.Name()), text); err != nil {
				return err
			}
		}
		if !has {
			return fmt.Errorf("the module %s has no licence, so it may not be in a package", path)
		}
	}
	return nil
}

// run runs a command with p as its GOOS and GOARCH, and writes its output to out.
func run(out io.Writer, p platform, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Stdout, cmd.Stderr = out, os.Stderr
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+p.os, "GOARCH="+p.arch)
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return nil
}

func writeFile(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}
