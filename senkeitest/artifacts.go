package senkeitest

import (
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"senkei/checker"
	"senkei/checker/pipeline"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
)

// describeFailure writes the HTML report of a failed check, and returns the failure message. path names the
// file that the history was read from. If it is empty, the history is saved next to the report.
func describeFailure(t testing.TB, p checker.Property, r *pipeline.Result, path string) string {
	var b strings.Builder
	advice := recorderAdvice
	if path != "" {
		advice = checkFileAdvice
	}
	writeVerdict(&b, r.Verdict, advice)
	if r.MayLackInitial {
		fmt.Fprintf(&b, "  %s\n", initialAdvice)
	}
	if r.Consistency != nil {
		fmt.Fprintln(&b, r.Consistency.Summary())
	}
	fmt.Fprintf(&b, "%s: %d ok, %d failed, %d unknown\n",
		textfmt.Count(r.Counts.Total(), "operation"), r.Counts.OK, r.Counts.Failed, r.Counts.Unknown)
	dir, err := Artifacts(t)
	if err != nil {
		fmt.Fprintf(&b, "Nothing could be left: %s\n", err)
		return b.String()
	}
	page := report.OfCheck(r)
	page.Name, page.Workload = t.Name(), r.Verdict.Property
	if path == "" {
		encode := func(w io.Writer) error { return history.Encode(w, page.History) }
		path = saveArtifact(&b, dir, "History", "history.jsonl", encode)
		page.Alongside = []string{"history.jsonl"}
	}
	saveArtifact(&b, dir, "Report", "report.html", func(w io.Writer) error { return report.Write(w, page) })
	if path != "" {
		fmt.Fprintf(&b, "Again: %s\n", howToCheckAgain(p, r.Ops, path))
	}
	return b.String()
}

// writeVerdict adds a verdict and its explanation to a failure message.
func writeVerdict(message *strings.Builder, v checker.Verdict, advice map[checker.Remedy]string) {
	fmt.Fprintf(message, "%s: %s\n", strings.ToUpper(v.Status.String()), v.Summary)
	for _, sentence := range v.Explain(advice) {
		fmt.Fprintf(message, "  %s\n", sentence)
	}
}

// saveArtifact writes a file in dir, and adds its path or the error to a failure message. It returns
// the path, or "" on an error.
func saveArtifact(message *strings.Builder, dir, title, name string, write func(w io.Writer) error) string {
	path := filepath.Join(dir, name)
	if err := output.WriteFile(path, write); err != nil {
		fmt.Fprintf(message, "%s could not be left: %s\n", title, err)
		return ""
	}
	fmt.Fprintf(message, "%s: %s\n", title, path)
	return path
}

// Artifacts creates an empty directory for a test's output files, and returns its path. The directory
// outlives the test.
//
// With "go test -artifacts", the directory is inside t.ArtifactDir. Without that flag, go test deletes
// t.ArtifactDir, so Artifacts uses os.TempDir instead.
func Artifacts(t testing.TB) (string, error) {
	if keepsArtifacts() {
		return os.MkdirTemp(t.ArtifactDir(), "senkei-*")
	}
	return os.MkdirTemp("", "senkei-"+unsafeInFileName.ReplaceAllString(t.Name(), "_")+"-*")
}

// keepsArtifacts reports whether the tests run with "go test -artifacts".
func keepsArtifacts() bool {
	f := flag.Lookup("test.artifacts")
	return f != nil && f.Value.String() == "true"
}

// unsafeInFileName matches runs of characters that are unsafe in a file name.
var unsafeInFileName = regexp.MustCompile(`[^-_.0-9A-Za-z]+`)
