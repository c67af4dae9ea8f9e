//go:build linux

package processes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		if built != "" {
			_ = os.RemoveAll(filepath.Dir(built)) // best effort: it is a temporary directory
		}
		os.Exit(code)
	}))
}

// built is the path of the node binary, once binary has built it.
var built string

// binary builds the node, once, and returns its path.
var binary = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp("", "senkei-processes-")
	if err != nil {
		return "", err
	}
	built = filepath.Join(dir, "senkei-node")
	build := exec.Command("go", "build", "-o", built, "senkei/cmd/senkei-node")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if said, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build senkei-node: %w: %s", err, said)
	}
	return built, nil
})
