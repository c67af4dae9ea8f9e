//go:build linux && !portable

package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"senkei/harness/systems/declared/program"
	"senkei/internal/base/gostack"
	"senkei/internal/gosim/world"
)

// startClientProgram starts a client program or a workload program in the simulated world; see
// declared.Options.StartProgram.
func (r *runtime) startClientProgram(c program.Command) (program.Process, error) {
	r.programsStarted++
	assertionFile := fmt.Sprint(world.AssertionFile, ".", r.programsStarted)
	c.Env = append(c.Env, "ANTITHESIS_SDK_LOCAL_OUTPUT="+assertionFile)

	args := append([]string{filepath.Base(c.Path)}, c.Args...)
	p, err := r.cluster.world.StartClientProgram(world.Command{Path: c.Path, Args: args, Env: c.Env, Dir: c.Dir}, c.Stderr)
	if err != nil {
		return nil, err
	}
	return clientProgram{p, filepath.Join(r.cluster.world.Client().Dir(), "..", assertionFile)}, nil // see abi.TempDirs
}

// clientProgram implements program.Process.
type clientProgram struct {
	*world.ClientProgram
	assertionFile string
}

func (p clientProgram) AssertionFile() string { return p.assertionFile }

func (p clientProgram) Wait() error {
	<-p.Done()
	return p.Err()
}

func (p clientProgram) Stdout() io.Reader { return p.ClientProgram }

func (p clientProgram) Send(_ context.Context, line []byte, key string) error {
	return p.Ask(line, key)
}

func (p clientProgram) Kill() string {
	p.ClientProgram.Kill()
	if spun := p.Spun(); spun != nil {
		return fmt.Sprintf("in %s, in %s", spun.What, spun.Place)
	}
	return ""
}

// Silence judges by the program's use of the network, which a real machine would not show.
func (p clientProgram) Silence() (cause program.SilenceCause, place string) {
	traffic := p.Traffic()
	if traffic.Asks {
		return program.StoreIsSilent, ""
	}

	var main gostack.Goroutine
	for _, g := range gostack.Parse(p.Stacks()) {
		if g.ID == 1 {
			main = g
		}
	}
	if own := main.Stack.Own(); len(own) > 0 {
		place = own[0].Describe()
	}

	// Other traffic may be a search for the leader, or an encrypted request, but also the heartbeat of a program that
	// hangs. One that reads without having sent anything may be waiting for the server's greeting.
	if traffic.Tries || main.WaitsForIO() {
		return program.CauseUnknown, place
	}
	return program.Hangs, place
}
