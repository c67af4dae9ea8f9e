package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/docker"
	"senkei/internal/dev/testlevel"
)

// Without a readiness check, the cluster has started by the time its node exits. No operation succeeds, so both
// commands wait for that exit, provided that the time to recover is much longer than the node's life. The node
// exits only once, or the run would spend all of that time on restarting it.
func TestANodeThatDiesAfterItsStartGetsAdviceOnFiles(t *testing.T) {
	testlevel.Slow(t, testlevel.Containers)
	if err := docker.Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}

	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("late.yaml", []byte(`
system: late
promise: {consistency: linearizable}
nodes: 1
ports: {client: 0}
times: {recover: 2m}
processes:
  server:
    binary: sh
    args: [-c, 'mkdir "$0/started" || exec sleep 1000; sleep 2; cat /no/settings', '{{.Data}}', '{{.Listen "client"}}']
program:
  run: [sh, -c, 'while read -r line; do echo "{\"is\": \"fail\"}"; done']
  objects: {register: [read, write]}
`), 0o644))

	const advice = "under pack, or pass --runtime local"
	_, stdout, stderr := senkei("system", "check", "late.yaml", "--runtime=docker")
	require.Contains(t, stdout+stderr, advice)

	_, stdout, stderr = senkei("run", "late.yaml", "--runtime=docker", "--time=4s", "--nemesis=none")
	require.Contains(t, stdout+stderr, advice)
}
