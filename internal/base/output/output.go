// Package output writes the files that the user requests with a command's flags. A file is written whole or not at all,
// and never replaces a file that Senkei did not write.
package output

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// File is an output file named by a flag. An existing file is replaced only if it is empty, or is an earlier output of
// the same kind.
type File struct {
	Flag string // such as "--certificate"
	Path string // empty if the file was not asked for
	// Mark is a string that appears near the beginning of every file of this kind. It is how Senkei recognizes
	// its own earlier output, which is safe to overwrite. If Mark is empty, nothing is recognized, so an
	// existing file is overwritten only if it is empty.
	Mark string
	// Inputs lists the files that the command reads. They are never overwritten, even if Path reaches one of
	// them under another name.
	Inputs []string
}

// markBytes is the number of bytes at the start of an existing file that are searched for File.Mark.
const markBytes = 4096

// Validate returns an error if the file cannot be written. A command calls it early, so that it can fail before doing
// its work.
func (f File) Validate() error { return ValidateAll(f) }

// ValidateAll validates each file, and checks that no two of them are the same.
func ValidateAll(files ...File) error {
	flagOf := map[string]string{}
	for _, f := range files {
		if f.Path == "" {
			continue
		}
		path, stream, err := f.target()
		if err != nil {
			return err
		}
		if stream {
			continue
		}
		if other, taken := flagOf[path]; taken {
			return f.errorf("%s names the same file; name another", other)
		}
		flagOf[path] = f.Flag
		probe, err := CreateTemp(filepath.Dir(path), 0o600)
		if err != nil {
			return f.errorf("no file can be created in %s: %v", filepath.Dir(f.Path), errors.Unwrap(err))
		}
		if err := errors.Join(probe.Close(), probe.Remove()); err != nil {
			return err
		}
	}
	return nil
}

// Write writes the file, or does nothing if f.Path is empty. If ctx ends during the write, an existing file
// keeps its old contents.
func (f File) Write(ctx context.Context, write func(w io.Writer) error) error {
	if f.Path == "" {
		return nil
	}
	path, stream, err := f.target()
	if err != nil {
		return err
	}
	cancellable := Cancellable(ctx, write)
	if !stream {
		return WriteFile(path, cancellable)
	}
	out, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(cancellable(out), out.Close())
}

// Remove deletes the file, if it is one that [File.Write] would replace.
func (f File) Remove() error {
	path, stream, err := f.target()
	if err != nil || stream {
		return err
	}
	return os.Remove(path)
}

func (f File) errorf(format string, args ...any) error {
	return fmt.Errorf("%s %s: %s", f.Flag, f.Path, fmt.Sprintf(format, args...))
}

// target returns the path to write to, and reports whether that path is a stream such as a pipe. A stream is
// written to directly, without a temporary file. For a regular file, the returned path is absolute and has
// its symbolic links resolved.
func (f File) target() (path string, stream bool, err error) {
	dir := filepath.Dir(f.Path)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return "", false, f.errorf("%s is not a directory; create it first", dir)
	}
	if _, err := os.Lstat(f.Path); errors.Is(err, fs.ErrNotExist) {
		dir, err = resolve(dir)
		return filepath.Join(dir, filepath.Base(f.Path)), false, err
	}
	info, err := os.Stat(f.Path)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return "", false, f.errorf("%v", errors.Unwrap(err))
	case err != nil:
		return "", false, f.errorf("it is a link that leads nowhere; remove it or name another file")
	case info.IsDir():
		return "", false, f.errorf("it is a directory; name a file")
	case !info.Mode().IsRegular():
		return f.Path, true, nil
	}
	for _, input := range f.Inputs {
		if read, err := os.Stat(input); err == nil && os.SameFile(info, read) {
			return "", false, f.errorf("it is the file %s that is being read; name another", input)
		}
	}
	if info.Size() > 0 && !f.HasMark() {
		return "", false, f.errorf("this file exists and was not written by Senkei; remove it or name another")
	}
	path, err = resolve(f.Path)
	return path, false, err
}

func resolve(path string) (string, error) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

// HasMark reports whether the file exists, and has f.Mark near its beginning.
func (f File) HasMark() bool {
	if f.Mark == "" {
		return false
	}
	existing, err := os.Open(f.Path)
	if err != nil {
		return false
	}
	defer existing.Close()
	head, err := io.ReadAll(io.LimitReader(existing, markBytes))
	return err == nil && bytes.Contains(head, []byte(f.Mark))
}

// contextWriter fails once its context has ended.
type contextWriter struct {
	ctx context.Context
	w   io.Writer
}

func (c contextWriter) Write(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.w.Write(p)
}

// WriteFile atomically replaces the file or link at path. A reader never sees a partial file, even after a crash. A new
// file gets the permissions that the umask allows, and a replaced file keeps its permissions.
func WriteFile(path string, write func(w io.Writer) error) error {
	temp, err := CreateTemp(filepath.Dir(path), 0o666)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if old, missing := os.Lstat(path); missing == nil && old.Mode().IsRegular() {
		err = temp.Chmod(old.Mode().Perm())
	}
	if err == nil {
		err = write(temp)
	}
	err = errors.Join(err, temp.Sync(), temp.Close())
	if err == nil {
		err = temp.rename(path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write %s: %w", path, err), temp.Remove())
	}
	return nil
}

// Bytes returns a function for [WriteFile] or [File.Write] that writes content.
func Bytes(content []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}
}

// Cancellable wraps write, so that its output fails once ctx has ended.
func Cancellable(ctx context.Context, write func(io.Writer) error) func(io.Writer) error {
	return func(w io.Writer) error { return write(contextWriter{ctx, w}) }
}
