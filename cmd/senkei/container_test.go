//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"senkei/internal/virtual/simcontainer"
)

// A file that is missing from outputFlags could not be written from a container, or would vanish with it.
func TestTheContainerKnowsEveryOutputOfASimulation(t *testing.T) {
	inputs := []string{"known", "schedule", "compose"}
	for _, name := range []string{"run", "hunt", "sim", "replay", "shrink", "why", "system check"} {
		cmd, _, err := newRoot().Find(strings.Fields(name))
		require.NoError(t, err)
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			if placeholder, _ := pflag.UnquoteUsage(flag); placeholder == "FILE" {
				require.Contains(t, append(inputs, outputFlags...), flag.Name, "senkei %s", name)
			}
		})
	}
}

func TestWithoutDockerOneMessageGivesTheRemedy(t *testing.T) {
	description, err := filepath.Abs("../../examples/gostore/gostore.yaml")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	t.Setenv(simcontainer.ImageVariable, "golang")
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(os.TempDir(), "none"))

	for _, command := range []string{"sim", "hunt --runtime=sim", "run --runtime=sim", "system check --runtime=sim"} {
		code, stdout, stderr := senkei(append(strings.Fields(command), description)...)
		require.Equal(t, exitUsage, code, command)
		require.Empty(t, stdout, command)
		require.True(t, strings.HasPrefix(stderr, "senkei: --runtime sim: this machine simulates Go programs in a Linux "+
			"container, but the Docker daemon does not answer. Start Docker Desktop"), stderr)
	}
}
