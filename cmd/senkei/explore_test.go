package main

import (
	"bytes"
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnExplorationEndsWithAVerdict(t *testing.T) {
	s := newTranscript(t)
	s.senkei(0, "explore", "--depth", "5")
	s.senkei(0, "explore", "--depth", "50", "--nodes", "2", "--terms", "0", "--entries", "0")
	s.senkei(2, "explore", "--depth", "8", "--states", "2000")
	for _, args := range [][]string{{"--budget", "100ms"}, {"--memory", "20"}} { // how far these get depends on the machine
		code, stdout, stderr := senkei(append([]string{"explore", "--depth", "50"}, args...)...)
		require.Equal(t, 2, code, stdout+stderr)
	}
}

func TestAnInterruptedExplorationIsUnknown(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	var out, err bytes.Buffer
	require.Equal(t, 2, execute(ctx, []string{"explore"}, &out, &err))
}
