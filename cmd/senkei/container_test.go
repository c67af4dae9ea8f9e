//go:build unix

package main

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/gosim/simcontainer"
)

// A file that is missing from cli.OutputFlags could not be written from a container, or would vanish with it.
func TestTheContainerKnowsEveryOutputOfASimulation(t *testing.T) {
	inputs := []string{"known", "schedule", "compose"}
	for _, name := range []string{"run", "hunt", "sim", "replay", "shrink", "why", "system check"} {
		cmd, _, err := newRoot().Find(strings.Fields(name))
		require.NoError(t, err)
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			if placeholder, _ := pflag.UnquoteUsage(flag); placeholder == "FILE" {
				require.Contains(t, append(inputs, cli.OutputFlags...), flag.Name, "senkei %s", name)
			}
		})
	}
}

func TestWithoutDockerOneMessageGivesTheRemedy(t *testing.T) {
	description, err := filepath.Abs("../../examples/gostore/gostore.yaml")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	t.Setenv(simcontainer.ImageVariable, "golang")
	t.Setenv("DOCKER_HOST", "unix:///no/docker.sock")

	for _, command := range []string{"sim", "hunt --runtime=sim", "run --runtime=sim", "system check --runtime=sim"} {
		code, stdout, stderr := senkei(append(strings.Fields(command), description)...)
		require.Equal(t, cli.ExitUsage, code, command)
		require.Empty(t, stdout, command)
		require.True(t, strings.HasPrefix(stderr, "senkei: --runtime sim: this machine simulates Go programs in a Linux "+
			"container, but the Docker daemon does not answer. Start Docker Desktop"), stderr)
	}
}

func TestAnInterruptedWorkerRemovesItsContainer(t *testing.T) {
	description, err := filepath.Abs("../../examples/gostore/gostore.yaml")
	require.NoError(t, err)
	cmd := exec.Command(builtSenkei(t), "sim", description, "--worker", "0", "--results", t.TempDir())
	stderr, err := cmd.StderrPipe()
	require.NoError(t, err)

	// This daemon has every image, and creates the container only once the worker has noticed its interruption.
	creating := make(chan struct{})
	noticed := make(chan struct{})
	var isRemoved atomic.Bool
	daemon := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/containers/create"):
			close(creating)
			<-noticed
		case r.Method == http.MethodDelete:
			isRemoved.Store(true)
		}
		fmt.Fprint(w, `{"Id": "1", "OSType": "linux", "Os": "linux", "Arch": "arm64", "Architecture": "arm64"}`)
	}))
	defer daemon.Close()

	cmd.Env = append(cmd.Environ(), simcontainer.ImageVariable+"=golang", "DOCKER_HOST=tcp://"+daemon.Listener.Addr().String())
	require.NoError(t, cmd.Start())
	var message string
	go func() {
		defer close(noticed)

		// A slow machine first reports its progress.
		for lines := bufio.NewScanner(stderr); !strings.HasPrefix(message, "senkei:") && lines.Scan(); {
			message = lines.Text()
		}
	}()

	select {
	case <-creating:
		require.NoError(t, cmd.Process.Signal(os.Interrupt))
	case <-noticed: // it has failed
	}
	<-noticed
	_ = cmd.Wait()
	require.Contains(t, message, "senkei: stopping")
	require.True(t, isRemoved.Load())
}
