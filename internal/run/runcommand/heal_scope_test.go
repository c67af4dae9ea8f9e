package runcommand

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
	"senkei/internal/run/runtimes"
)

func TestAFolderSelectsTheRunOfItsOwner(t *testing.T) {
	test := harness.Test{Started: time.Unix(1e9, 0), Provenance: record.Provenance{Owner: "ours"}}
	prefix := runtimes.RunNamePrefix(test.Started)
	dirs := []owner.Dir{{Run: prefix + "a", Owner: "ours"}, {Run: prefix + "b", Owner: "theirs"}}

	judge := newHealScope([]string{"store/latest"}, []harness.Test{test}, dirs)
	require.True(t, judge.Scope(prefix+"a"))
	require.False(t, judge.Scope(prefix+"b"))
	require.True(t, judge.Scope(prefix+"c"), "without a temporary directory, the time decides")
	require.False(t, judge.Scope("another"))
	require.False(t, judge.Over)
}

func TestOnlyANameDeclaresARunOver(t *testing.T) {
	require.True(t, newHealScope([]string{"a"}, nil, nil).Over)
	require.False(t, newHealScope(nil, nil, nil).Over)
}
