package description

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/checkout"
	"senkei/internal/base/redact"
)

// This file finds the credentials in the files that a description names, and in the files that those use in turn.

// These limits apply to the files that a description does not name itself. Every command that reads the description
// pays for their search, which takes about a second per MiB.
const (
	usedFilesMax      = 200
	usedFileBytesMax  = 64 << 10 // a larger file is usually data
	usedTotalBytesMax = 256 << 10
)

var (
	// pathWord matches a word that may be the path of a file or the name of a module.
	pathWord = regexp.MustCompile(`[\pL\pN_./-]+`)
	// descriptionStart matches a field that only descriptions have.
	descriptionStart = regexp.MustCompile(`(?m)^(?:system|like):`)
)

// A usedFile is a file that a description reaches only through a file or a folder that it names.
type usedFile struct {
	path   string
	target string // the absolute path without links
	size   int64
}

// searchPath adds the credentials in the file at path, which the named setting gives.
func (f *credentialFinder) searchPath(setting, path string) {
	f.secrets.values.Add(redact.ScanPath(setting, path)...)

	isBelowFolder := checkout.Contains(f.folder, path) && filepath.Clean(path) != filepath.Clean(f.folder)
	if isBelowFolder && !slices.Contains(f.named, path) {
		f.named = append(f.named, path)
	}
}

// searchUsedFiles adds the credentials in the files of the description's folder that the named paths lead to. It takes the
// nearest first, and among those the smallest, so that the limits rarely cost a file of settings.
func (f *credentialFinder) searchUsedFiles() {
	seen := map[string]bool{}
	for _, path := range f.named {
		seen[checkout.RealPath(path)] = true
	}

	filesLeft, bytesLeft := usedFilesMax, int64(usedTotalBytesMax)
	for paths := f.named; len(paths) > 0; {
		files := f.filesUsedBy(paths)
		paths = nil
		for _, file := range files {
			if seen[file.target] || filesLeft == 0 || file.size > bytesLeft {
				continue
			}
			seen[file.target] = true
			filesLeft--
			bytesLeft -= file.size

			// A program may mention a description, whose templates would pass for credentials.
			text := redact.ReadText(file.path)
			if text == "" || descriptionStart.MatchString(text) {
				continue
			}
			f.secrets.values.Add(slices.DeleteFunc(redact.ScanFile(file.path, text), redact.MayBeData)...)
			paths = append(paths, file.path)
		}
	}
}

// filesUsedBy returns the small files in the description's folder that the given paths lead to, smallest first.
func (f *credentialFinder) filesUsedBy(paths []string) (files []usedFile) {
	folder := checkout.RealPath(f.folder)
	for _, path := range paths {
		for _, used := range usedPaths(path) {
			info, err := os.Stat(used)
			if err != nil || !info.Mode().IsRegular() || info.Size() > usedFileBytesMax {
				continue
			}
			if target := checkout.RealPath(used); checkout.Contains(folder, target) {
				files = append(files, usedFile{used, target, info.Size()})
			}
		}
	}
	slices.SortStableFunc(files, func(a, b usedFile) int { return cmp.Compare(a.size, b.size) })
	return files
}

// usedPaths returns the paths of the programs and configuration files that a folder holds, or that a file may mention
// or import. They need not exist. Other files are more often output, such as a log.
func usedPaths(path string) (paths []string) {
	entries, _ := os.ReadDir(path) // a file has none
	for _, entry := range entries {
		paths = append(paths, filepath.Join(path, entry.Name()))
	}

	if text := redact.ReadText(path); text != "" {
		folder := filepath.Dir(path)
		paths = append(paths, filepath.Join(folder, ".env")) // libraries load it without its name
		for _, word := range pathWord.FindAllString(text, -1) {
			module := strings.ReplaceAll(word, ".", "/") + filepath.Ext(path)
			paths = append(paths, filepath.Join(folder, word), filepath.Join(folder, module))
		}
	}

	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return !redact.MayHoldSettings(path) })
}
