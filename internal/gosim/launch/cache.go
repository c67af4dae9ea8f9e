package launch

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/systems/declared/description"
	"senkei/internal/gosim/overlay"
	"senkei/internal/run/binaries"
	"senkei/internal/run/systems"
)

// This file keeps the latest executable of each package in the user's cache directory. Go caches compiled packages, but
// it links anew unless the output file is up to date. A failure of this cache only costs time.

// checksumSuffix names the file beside a cached executable that holds its checksum.
const checksumSuffix = ".crc"

// IsFirstBuild reports whether the user's cache lacks an earlier executable for some process of sys.
func IsFirstBuild(sys systems.System) bool {
	return slices.ContainsFunc(packagesOf(sys, ""), func(p description.Package) bool {
		_, err := os.Stat(cachePath(p.Process, p.Path))
		return err != nil
	})
}

// cachePath returns where the latest executable of a package is kept, or "" if the user has no cache directory.
func cachePath(name, pkg string) string {
	cache, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	key := sha256.Sum256([]byte(name + "\x00" + pkg)) // one entry for all checkouts
	return filepath.Join(cache, "senkei", "simulation", hex.EncodeToString(key[:8]))
}

// buildCached builds t, starting from the previous executable of the same package. Go decides whether that one is up
// to date.
func buildCached(ctx context.Context, t overlay.Target) error {
	cached := cachePath(filepath.Base(t.Output), t.Package+strings.Join(t.Flags, " "))
	if cached != "" {
		restoreCached(cached, t.Output)
	}
	if err := overlay.Build(ctx, t); err != nil {
		return err
	}
	if isSameFile(cached, t.Output) {
		return nil
	}

	if err := rewriteInHugePages(t.Output); err != nil || cached == "" {
		return err
	}
	saveCached(t.Output, cached)
	return nil
}

// restoreCached puts the cached executable at output, unless it is missing or damaged. Go would not notice the damage,
// because it reads only the build ID at the start of the file.
func restoreCached(cached, output string) {
	err := binaries.LinkOrCopy(cached, output)
	readInHugePages(output)
	saved, _ := os.ReadFile(cached + checksumSuffix) // a missing one matches nothing
	if err != nil || len(saved) == 0 || string(saved) != checksumOf(output) {
		_ = os.Remove(output) // there may be none
	}
}

// saveCached makes output the cached executable. If two processes do so at once, the checksum may be that of the other
// one's executable, which costs the next build one link.
func saveCached(output, cached string) {
	next := cached + "-" + rand.Text()
	defer os.Remove(next) // it remains after a failure
	if os.MkdirAll(filepath.Dir(cached), 0o755) != nil || binaries.LinkOrCopy(output, next) != nil {
		return
	}
	if os.Rename(next, cached) == nil {
		_ = os.WriteFile(cached+checksumSuffix, []byte(checksumOf(output)), 0o644)
	}
}

// checksumOf returns the checksum of an executable, or "" if it cannot be read or executed.
func checksumOf(path string) string {
	hash := crc32.NewIEEE()
	info, err := os.Stat(path)
	if err != nil || info.Mode()&0o100 == 0 || copyFile(hash, path) != nil {
		return ""
	}
	return fmt.Sprintf("%08x %d\n", hash.Sum32(), info.Size())
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
