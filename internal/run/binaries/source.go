package binaries

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"senkei/internal/run/usage"
	"senkei/node/bugs"
)

// EmbeddedSource is the source tree that this executable carries, or nil. Packages main and storetest set it. If this
// package imported it, an edit of any file would recompile every package that starts a run.
var EmbeddedSource fs.FS

// SourceRoot returns the root of Senkei's source tree. It takes the first of these that exists:
//   - the tree that the variable SENKEI_SOURCE names;
//   - the tree that contains the working directory;
//   - the tree that contains this executable, as after "make build";
//   - [EmbeddedSource], which it unpacks into the user's cache folder.
func SourceRoot() (string, error) {
	if dir := os.Getenv("SENKEI_SOURCE"); dir != "" {
		root, err := bugs.FindRoot(dir)
		if err != nil {
			return "", usage.Errorf("SENKEI_SOURCE: %w", err)
		}
		return root, nil
	}
	root, err := bugs.FindRoot(".")
	if err == nil {
		return root, nil
	}
	if self := Sibling(Host.FileName("senkei")); self != "" {
		if root, err := bugs.FindRoot(filepath.Dir(self)); err == nil {
			return root, nil
		}
	}
	if EmbeddedSource == nil {
		return "", usage.Errorf("%w; set SENKEI_SOURCE to a clone of Senkei's repository", err)
	}
	return UnpackedSource()
}

// UnpackedSource unpacks [EmbeddedSource] into the user's cache folder, and returns its root. The name of that folder is
// a hash of the files.
func UnpackedSource() (string, error) {
	if EmbeddedSource == nil {
		return "", errors.New("this senkei does not carry its source")
	}
	root, err := unpackEmbedded()
	if err != nil {
		return "", usage.Errorf("unpack Senkei's source: %w; it needs a writable cache folder (on Linux, "+
			"XDG_CACHE_HOME), or SENKEI_SOURCE set to a clone of its repository", err)
	}
	return root, nil
}

var unpackEmbedded = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	return unpack(EmbeddedSource, filepath.Join(cache, "senkei", "source"))
})

// unpack writes tree into a folder of cache that is named after its contents, and returns that folder. It restores
// the files that are missing or changed, so an interrupted call or a cleaner of old files does no harm. Several
// processes may call it at once.
func unpack(tree fs.FS, cache string) (string, error) {
	files := map[string][]byte{}
	hash := sha256.New()
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		files[name] = text
		fmt.Fprintf(hash, "%q %d\n%s", name, len(text), text)
		return err
	})
	if err != nil {
		return "", err
	}
	root := filepath.Join(cache, fmt.Sprintf("%x", hash.Sum(nil)[:8]))
	for name, text := range files {
		if err := restoreFile(filepath.Join(root, name), text); err != nil {
			return "", err
		}
	}
	return root, nil
}

// restoreFile atomically replaces the file at path, unless it already holds text.
//
// Unlike output.WriteFile, it does not sync: there are a thousand files, and the next use repairs a damaged one.
func restoreFile(path string, text []byte) error {
	if present, err := os.ReadFile(path); err == nil && bytes.Equal(present, text) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	next, err := os.CreateTemp(filepath.Dir(path), ".unpack-") // the go command ignores hidden files
	if err != nil {
		return err
	}
	defer os.Remove(next.Name())
	_, err = next.Write(text)
	if err := errors.Join(err, next.Chmod(0o644), next.Close()); err != nil {
		return err
	}
	return os.Rename(next.Name(), path)
}
