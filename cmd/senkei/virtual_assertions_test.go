//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// writeAssertingStore writes gostore with a stand-in for a version of the Antithesis SDK, which reports one failure.
func writeAssertingStore(s simulator, version string) (description string) {
	const sdk = "github.com/antithesishq/antithesis-sdk-go"
	const failure = `{"antithesis_assert":{"assert_type":"always","hit":true,"condition":false,"message":"boom"}}`
	dir := s.TempDir()
	require.NoError(s, os.CopyFS(dir, os.DirFS(filepath.Dir(goStore))))
	tagged := strings.Replace(s.read(".", goStore), "package: .", "package: .\n    tags: [enable_antithesis_sdk]", 1)
	require.NoError(s, os.CopyFS(dir, fstest.MapFS{
		"tagged.yaml": {Data: []byte(tagged)},
		"go.mod":      {Data: []byte("module store\ngo 1.26\nrequire " + sdk + " " + version + "\nreplace " + sdk + " => ./sdk\n")},
		"import.go":   {Data: []byte(`package main; import _ "` + sdk + `"`)},
		"sdk/go.mod":  {Data: []byte("module " + sdk + "\n")},
		"sdk/sdk.go": {Data: []byte(`package sdk; import "os"
			func init() { os.WriteFile(os.Getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), []byte(` + "`" + failure + "\n`), 0644) }")},
	}))
	return filepath.Join(dir, "tagged.yaml")
}

func TestTheSDKsTagTurnsOnAssertionsInASimulation(t *testing.T) {
	s := newSimulator(t)
	run := func(code int, description, faults string) string {
		schedule := filepath.Join(t.TempDir(), "faults.yaml")
		require.NoError(t, os.WriteFile(schedule, []byte(faults), 0o644))
		return s.run(code, "run", description, "--runtime=sim", "--time=10s", "--schedule", schedule)
	}
	const pause = "- {at: 1s, for: 1s, fault: pause, targets: all}"
	store := writeAssertingStore(s, "v0.5.0")
	require.Contains(t, run(1, store, "- {at: 1s, for: 1s, fault: power, targets: all}"), `"boom"`)
	require.NotContains(t, s.read(s.latest(), "power-cuts.jsonl"), "assertions")
	const fullDisk = "- {at: 1s, for: 1ms, fault: disk, trouble: full, targets: all}" // too short to prove anything
	require.NotContains(t, run(2, store, fullDisk), "boom")
	run(0, writeAssertingStore(s, "v0.4.3"), pause) // this version would need cgo
}
