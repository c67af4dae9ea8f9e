package main

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnInstallFromAGitURLHasTheVersionThatItFetched(t *testing.T) {
	const fetched = "v0.0.0-20270102030405-0123456789ab"
	replacedBy := func(version string) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Version: "v0.0.0", Replace: &debug.Module{Version: version}}}
	}

	require.Equal(t, fetched, versionOfBuild(replacedBy(fetched)))
	require.Equal(t, "devel", versionOfBuild(replacedBy("(devel)")), "a folder has no version")
	require.Equal(t, "devel", versionOfBuild(&debug.BuildInfo{}))
}
