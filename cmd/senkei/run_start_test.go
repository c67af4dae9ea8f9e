//go:build unix

package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
)

func TestFailedStartMentionsNoHistory(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("ends.yaml", []byte(`system: ends
promise: {consistency: none}
nodes: 1
ports: {client: 0}
processes: {server: {binary: sh, args: [-c, exit 3]}}
ready: [{tcp: client}]
objects: {register: {read: {http: GET /, answers: [{status: 200, is: ok, value: .}]}, write: {http: PUT /, answers: [{status: 200, is: ok}]}}}
`), 0o644))
	code, _, stderr := senkei("run", "--system", "ends.yaml", "--runtime", "local", "--time", "1s")
	require.NotZero(t, code)
	golden.Says(t, stderr)
}
