package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb" // registers the format
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm"
)

// This file packs an installation tree (see builder.stage) into each package format: .tar.gz, .zip, .deb and .rpm.
// builder.writePackages chooses the formats for a platform.

// writeTar packs the directory tree into a .tar.gz file at path. Inside the archive, all files are in one folder that
// is named after the archive.
func writeTar(path, tree string) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	packed := gzip.NewWriter(file)
	w := tar.NewWriter(packed)
	err = walkArchive(path, ".tar.gz", tree, func(name, source string, info fs.FileInfo) error {
		link := ""
		if info.Mode()&fs.ModeSymlink != 0 {
			if link, err = os.Readlink(source); err != nil {
				return err
			}
		}
		h, err := tar.FileInfoHeader(info, link)
		if err != nil {
			return err
		}
		h.Name, h.Uname, h.Gname, h.Uid, h.Gid = name, "", "", 0, 0
		if err := w.WriteHeader(h); err != nil || !info.Mode().IsRegular() {
			return err
		}
		return copyFrom(w, source)
	})
	return errors.Join(err, w.Close(), packed.Close(), file.Close())
}

// writeZip is like writeTar, but writes a .zip file for Windows. It does not handle symbolic links, because the Windows
// tree has none.
func writeZip(path, tree string) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	w := zip.NewWriter(file)
	err = walkArchive(path, ".zip", tree, func(name, source string, info fs.FileInfo) error {
		if info.IsDir() {
			return nil
		}
		h, err := zip.FileInfoHeader(info)
		if err != nil {
			return err
		}
		h.Name, h.Method = name, zip.Deflate
		entry, err := w.CreateHeader(h)
		if err != nil {
			return err
		}
		return copyFrom(entry, source)
	})
	return errors.Join(err, w.Close(), file.Close())
}

func walkArchive(archive, suffix, tree string, add func(name, source string, info fs.FileInfo) error) error {
	folder := strings.TrimSuffix(filepath.Base(archive), suffix)
	return walk(tree, func(inside, source string, info fs.FileInfo) error {
		name := filepath.ToSlash(filepath.Join(folder, inside))
		if info.IsDir() {
			name += "/"
		}
		return add(name, source, info)
	})
}

// walk calls visit for every file and directory under tree. It passes visit two paths for the file:
// inside is relative to the tree, and source is the full path.
func walk(tree string, visit func(inside, source string, info fs.FileInfo) error) error {
	return filepath.Walk(tree, func(source string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		inside, err := filepath.Rel(tree, source)
		if err != nil {
			return err
		}
		return visit(inside, source, info)
	})
}

func copyFrom(w io.Writer, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, file)
	return errors.Join(err, file.Close())
}

// writeSystemPackage writes a .deb or an .rpm that installs the files of tree under /usr.
func writeSystemPackage(path, format, tree string, p platform, version string) error {
	info := nfpm.WithDefaults(&nfpm.Info{
		Name: "senkei", Arch: p.arch, Platform: p.os, Version: version, Section: "devel", Priority: "optional",
		Maintainer: "Senkei maintainers <maintainers@senkei.invalid>",
		Description: "Test whether a replicated store keeps its promises under faults\n Concurrent clients drive " +
			"a cluster while faults are injected; a checker verifies\n the recorded history, " +
			"and a report explains what went wrong.",
		Overridables: nfpm.Overridables{Contents: files.Contents{{Source: tree, Destination: "/usr",
			Type: files.TypeTree}}},
	})
	if err := nfpm.PrepareForPackager(info, format); err != nil {
		return err
	}
	packager, err := nfpm.Get(format)
	if err != nil {
		return err
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(packager.Package(info, file), file.Close())
}
