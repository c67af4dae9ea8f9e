package launch

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/term"

	"senkei/internal/base/gocmd"
	"senkei/internal/run/usage"
)

// This file attaches the debugger Delve to a simulated node.

// FindDelve returns the path of dlv, which is in PATH or where "go install" puts it. It returns a usage error if there is
// none, or if the kernel will not let it attach.
func FindDelve(ctx context.Context) (string, error) {
	scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope") // absent without Yama
	if err := checkPtraceScope(strings.TrimSpace(string(scope)), os.Geteuid() == 0); err != nil {
		return "", err
	}
	settings, _ := gocmd.Command(ctx, "", "env", "GOBIN", "GOPATH").Output()
	gobin, gopath, _ := strings.Cut(string(settings), "\n")
	places := []string{"dlv", filepath.Join(gobin, "dlv")}
	for _, dir := range filepath.SplitList(strings.TrimSpace(gopath)) {
		places = append(places, filepath.Join(dir, "bin", "dlv"))
	}
	for _, place := range places {
		if path, err := exec.LookPath(place); err == nil {
			return path, nil
		}
	}
	return "", usage.Errorf("--debug needs Delve; install it with `go install github.com/go-delve/delve/cmd/dlv@latest`")
}

// checkPtraceScope refuses the settings of Yama under which a process cannot choose its tracer.
func checkPtraceScope(scope string, isRoot bool) error {
	switch {
	case scope == "3":
		return usage.Errorf("this machine allows no debugger, as kernel.yama.ptrace_scope is 3; --stacks-at needs none")
	case scope == "2" && !isRoot:
		return usage.Errorf("this machine lets only root debug, as kernel.yama.ptrace_scope is 2; --stacks-at needs no debugger")
	}
	return nil
}

// DelveSession holds the settings of an interactive session.
type DelveSession struct {
	Path string // of dlv
	// Sources maps the trimmed paths of folders and files to real ones.
	Sources        map[string]string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
}

// Attach debugs a process until the user quits, or ctx ends. Delve stays in the caller's process group, so that it
// can read the terminal. Both therefore get each Ctrl-C.
func (s DelveSession) Attach(ctx context.Context, pid int) error {
	script, err := os.CreateTemp("", "senkei-delve-")
	if err != nil {
		return err
	}
	defer os.Remove(script.Name())
	defer script.Close()
	if _, err := script.WriteString(pathRules(s.Sources)); err != nil {
		return err
	}
	if state, err := term.GetState(int(os.Stdin.Fd())); err == nil {
		defer term.Restore(int(os.Stdin.Fd()), state) // a killed Delve leaves the terminal raw
	}
	cmd := exec.CommandContext(ctx, s.Path, "attach", strconv.Itoa(pid), "--init", script.Name(),
		"--allow-non-terminal-interactive")
	cmd.Stdin = s.Stdin
	cmd.Stdout = s.Stdout
	cmd.Stderr = s.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", s.Path, err)
	}
	return nil
}

// pathRules returns the commands that tell Delve where the sources are. It applies the first rule that matches, so a
// folder comes after its contents.
func pathRules(sources map[string]string) string {
	var script strings.Builder
	for _, trimmed := range slices.Backward(slices.Sorted(maps.Keys(sources))) {
		fmt.Fprintf(&script, "config substitute-path %q %q\n", trimmed, sources[trimmed])
	}
	return script.String()
}
