package launch

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/abi"
)

// This file chooses the date on which a simulation begins. Today's date would give a seed another run every day, and on
// a fixed date a fresh certificate may not be valid. So the date follows from the store's certificates.

// startDate returns the date on which the runs of sys begin. nodeArgs are the flags of the reference node.
func startDate(sys systems.System, nodeArgs []string) time.Time {
	var finder certificateFinder
	if d := sys.Description; d != nil {
		if date := d.StartDate(); !date.IsZero() {
			return date
		}
		for _, path := range d.CertificateFiles() {
			finder.searchPath(path, 0)
		}
	}
	texts := slices.Clone(nodeArgs)
	for _, launch := range cluster.SampleLaunches(sys.Unconfigured(harness.Virtual)) {
		for _, p := range launch.Processes {
			texts = slices.Concat(texts, p.Args, p.Env)
		}
		for _, content := range launch.Files {
			texts = append(texts, content)
		}
	}
	for _, text := range texts {
		finder.searchText([]byte(text), referencesMax)
	}
	return dateWithin(finder.found, time.Now())
}

// dateMargin is the distance that a date keeps from both ends of a certificate's validity, if that is long enough.
const dateMargin = 24 * time.Hour

// dateWithin returns the date nearest to the default on which the certificates are valid. It ignores those that are
// invalid on purpose or by neglect: they are not valid yet, or had expired when the newest was issued.
func dateWithin(certificates []*x509.Certificate, now time.Time) time.Time {
	date := time.Unix(0, abi.Epoch).UTC()
	issued := slices.DeleteFunc(slices.Clone(certificates), func(c *x509.Certificate) bool { return c.NotBefore.After(now) })
	if len(issued) == 0 {
		return date
	}
	newest := slices.MaxFunc(issued, func(a, b *x509.Certificate) int { return a.NotBefore.Compare(b.NotBefore) })
	from, until := newest.NotBefore, newest.NotAfter
	for _, c := range issued {
		if c.NotAfter.After(from) && c.NotAfter.Before(until) {
			until = c.NotAfter
		}
	}
	margin := min(dateMargin, until.Sub(from)/2)
	switch earliest, latest := from.Add(margin), until.Add(-margin); {
	case date.Before(earliest):
		return earliest
	case date.After(latest):
		return latest
	}
	return date
}

const (
	// referencesMax is how many paths in a row are followed: a flag names a configuration file, which names a
	// certificate.
	referencesMax = 2
	// searchedFileMax is the size of the largest file that is searched.
	searchedFileMax = 1 << 20
)

// absolutePath matches a path within a flag or a configuration file. A relative one would lead into the node's empty
// data directory.
var absolutePath = regexp.MustCompile(`/[^\s"',;:=]+`)

// pathWithSpaces matches a path that ends at a quote or with its line.
var pathWithSpaces = regexp.MustCompile(`/[^"'\r\n]+`)

// certificateFinder collects certificates in PEM. It skips whatever it cannot read.
type certificateFinder struct {
	found []*x509.Certificate
}

// searchText collects the certificates in text, and follows so many references to files.
func (f *certificateFinder) searchText(text []byte, references int) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			f.found = append(f.found, certificate)
		}
	}
	if references == 0 {
		return
	}
	for _, path := range slices.Concat(absolutePath.FindAll(text, -1), pathWithSpaces.FindAll(text, -1)) {
		f.searchPath(string(path), references-1)
	}
}

// searchPath searches a file, or the files in a directory that are named like certificates.
func (f *certificateFinder) searchPath(path string, references int) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
	case info.IsDir():
		entries, _ := os.ReadDir(path)
		for _, e := range entries {
			if !e.IsDir() && slices.Contains([]string{".pem", ".crt", ".cer", ".cert"}, filepath.Ext(e.Name())) {
				f.searchPath(filepath.Join(path, e.Name()), 0)
			}
		}
	case info.Mode().IsRegular() && 0 < info.Size() && info.Size() <= searchedFileMax:
		text, _ := os.ReadFile(path)
		f.searchText(text, references)
	}
}
