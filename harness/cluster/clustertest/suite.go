package clustertest

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the conformance tests. Most of them are methods of the fixture type, and are listed in a
// table in [Run]. These tests share one cluster, so each must heal its faults before it returns.

// nodes names the nodes of the test cluster. Three is the smallest size at which a partition leaves both a
// minority and a majority.
var nodes = []history.NodeID{"n1", "n2", "n3"}

// maxWait limits every wait in the suite.
const maxWait = time.Minute

// Subject is a runtime under test.
type Subject struct {
	// Runtime returns a new instance of the runtime under test. Its client operations must time out within 2 s,
	// because several tests wait for an operation on an unavailable node to fail.
	Runtime func(t *testing.T) cluster.Runtime
	// System is the store that the tests run on the runtime. It is usually the result of the [System] function,
	// whose nodes are binaries.
	//
	// If the runtime cannot run binaries, supply another key-value store. Its nodes must report who their leader
	// is, because the tests then watch the leader to tell whether cutting a link had any effect.
	System cluster.System
	// The Leftovers function lists the resources that the tests' clusters have not released, such as
	// processes, directories and containers. Leave it nil if the runtime creates no such resources.
	Leftovers func(t *testing.T) []string
}

// Run runs the conformance suite. It skips the tests of capabilities that the runtime does not offer.
func Run(t *testing.T, s Subject) {
	t.Run("on one cluster", func(t *testing.T) {
		f := start(t, s)
		for _, test := range []struct {
			name  string
			needs []cluster.Capability
			run   func(f *fixture)
		}{
			{"interfaces match offers", nil, (*fixture).testOffers},
			{"every node serves", nil, (*fixture).testServing},
			{"paused nodes are silent until resumed", pausing, (*fixture).testPause},
			{"killed nodes restart with their data", killing, (*fixture).testKill},
			{"a paused node can be killed", slices.Concat(pausing, killing), (*fixture).testKillPaused},
			{"an upgrade keeps the data", upgrading, (*fixture).testUpgrade},
			{"cutting incoming links spares outgoing ones", cutting, (*fixture).testCutIn},
			{"cutting outgoing links spares incoming ones", cutting, (*fixture).testCutOut},
			{"each direction is mended separately", cutting, (*fixture).testCutBothWays},
			{"a cut survives restarts", slices.Concat(cutting, killing), (*fixture).testCutOverRestart},
			{"an action completes with its result", nil, (*fixture).testAct},
			{"a log spans restarts", append(killing, cluster.CanCopyLogs), (*fixture).testLog},
			{"a watch sees only later lines", append(killing, cluster.CanWatchLogs), (*fixture).testLogWatch},
		} {
			// The tests share the cluster. A failed test may leave faults behind, so stop at the first failure.
			ok := t.Run(test.name, func(t *testing.T) {
				if err := f.offers.Lacks(test.needs...); err != nil {
					t.Skip(err)
				}
				test.run(f.forSubtest(t))
			})
			if !ok {
				return
			}
		}
	})
	t.Run("Close cleans up during faults", func(t *testing.T) { testClose(t, s) })
	t.Run("an unsupported system is rejected", func(t *testing.T) {
		runtime, sys := s.Runtime(t), noProcessSystem{s.System}
		why := runtime.Offers(sys).Lacks()
		require.ErrorIs(t, why, errors.ErrUnsupported)
		_, err := runtime.Start(t.Context(), sys, history.OnRegister, nodes)
		require.Equal(t, why, err)
		s.expectNoLeftovers(t)
	})
	t.Run("a failed start quotes the log and cleans up", func(t *testing.T) {
		err := s.failedStart(t, badFlagSystem{s.System})
		require.ErrorContains(t, err, "n2")
		require.ErrorContains(t, err, "-no-such-flag")
	})
	t.Run("a failed formation names the node that exited", func(t *testing.T) {
		err := s.failedStart(t, crashingSystem{s.System})
		require.ErrorContains(t, err, "the others are too few")
		require.ErrorContains(t, err, "n2 ")
		require.ErrorContains(t, err, "crashes")
		require.NotContains(t, err.Error(), "n1 ")
	})
}

var (
	killing   = []cluster.Capability{cluster.CanKill}
	pausing   = []cluster.Capability{cluster.CanPause}
	cutting   = []cluster.Capability{cluster.CanCutLinks}
	upgrading = []cluster.Capability{cluster.CanKill, cluster.CanUpgrade, cluster.CanInspect}
)

// failedStart tries to start a system that cannot start, and returns the error. The start must fail before the timeout,
// and must leave nothing behind.
func (s Subject) failedStart(t *testing.T, sys cluster.System) error {
	if s.Leftovers == nil {
		t.Skip("it starts no processes")
	}
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	_, err := s.Runtime(t).Start(ctx, sys, history.OnRegister, nodes)
	require.NoError(t, ctx.Err())
	s.expectNoLeftovers(t)
	return err
}

func (s Subject) expectNoLeftovers(t *testing.T) {
	if s.Leftovers != nil {
		require.Empty(t, s.Leftovers(t))
	}
}

// noProcessSystem is a system whose nodes have no program to run. Every runtime must refuse to start it.
type noProcessSystem struct{ cluster.System }

func (noProcessSystem) Launch(cluster.Endpoint) cluster.Launch { return cluster.Launch{} }

// badFlagSystem is a system in which n2 gets an unknown flag and exits at once. No node ever becomes ready.
type badFlagSystem struct{ cluster.System }

func (badFlagSystem) Ready(context.Context, cluster.Node) error { return errors.New("it waits for n2") }

func (s badFlagSystem) Launch(e cluster.Endpoint) cluster.Launch {
	l := s.System.Launch(e)
	if e.ID == "n2" {
		l.Processes[0].Args = append(l.Processes[0].Args, "-no-such-flag")
	}
	return l
}

// crashingSystem is a system in which the second node crashes during cluster formation.
type crashingSystem struct{ cluster.System }

func (s crashingSystem) Form(ctx context.Context, nodes []cluster.Node) error {
	client := s.Open(nodes[1], history.OnRegister)
	_, _ = client.Invoke(ctx, history.Input{F: Crash})
	return errors.Join(errors.New("the others are too few"), client.Close())
}

func testClose(t *testing.T, s Subject) {
	f := start(t, s)
	f.must(f.pauser().Pause(f.ctx, "n1"))
	f.must(f.killer().Kill(f.ctx, "n2"))
	f.must(f.network().Cut(f.ctx, []cluster.Link{{From: "n1", To: "n2"}, {From: "n3", To: "n1"}}))
	f.c.Invoke(0, "n1", history.Input{F: history.Read, Key: "n1"})
	if s.Leftovers != nil {
		f.NotEmpty(s.Leftovers(t))
	}
	f.must(f.c.Close())
	s.expectNoLeftovers(t)
}

func (f *fixture) testOffers() {
	f.must(f.offers.Lacks())
	for _, i := range interfaces {
		offered := slices.ContainsFunc(i.of, func(can cluster.Capability) bool { return f.offers.Lacks(can) == nil })
		// A cluster must implement an interface exactly when its runtime offers the matching capability.
		//
		// A cluster may implement a few although the capability is not offered, because that depends on the machine's
		// rights over clocks, or on how the nodes know each other.
		conditional := []cluster.Capability{cluster.CanSetClocks, cluster.CanReadClocks, cluster.CanSwapAddresses}
		if offered || !slices.Contains(conditional, i.of[0]) {
			f.Equal(offered, i.has(f.c), "%v", i.of)
		}
	}
}

func (f *fixture) testServing() {
	f.Equal(nodes, f.c.Nodes())
	for _, n := range nodes {
		f.must(f.write(n, "1"+string(n[1:])))
	}
	for _, n := range nodes {
		f.expectValue(n, "1"+string(n[1:]))
	}
}

func (f *fixture) testPause() {
	f.must(f.write("n3", "3"))
	f.must(f.pauser().Pause(f.ctx, "n1", "n2"))
	for _, n := range []history.NodeID{"n1", "n2"} {
		f.False(errors.Is(f.expectUnavailable(n), cluster.ErrNoEffect), "the frozen kernel may hold the request")
	}
	f.must(f.pauser().Resume(f.ctx, "n1"))
	f.expectValue("n3", "3")
	f.expectUnavailable("n2")
	f.must(f.pauser().Resume(f.ctx, "n1", "n2", "n3"))
	for _, n := range nodes {
		f.must(f.write(n, "4"))
		f.expectValue(n, "4")
	}
}

func (f *fixture) testKill() {
	for _, n := range nodes {
		f.must(f.write(n, "5"+string(n[1:])))
	}
	f.must(f.killer().Kill(f.ctx, "n1", "n2"))
	f.expectUnavailable("n1")
	f.expectUnavailable("n2")
	f.must(f.killer().Restart(f.ctx, "n1"))
	f.expectValue("n3", "53")
	f.expectUnavailable("n2")
	f.must(f.killer().Restart(f.ctx, "n1", "n2", "n3"))
	for _, n := range nodes {
		f.expectValue(n, "5"+string(n[1:]))
	}
}

func (f *fixture) testUpgrade() {
	f.must(f.write("n1", "7"))
	for _, v := range []cluster.Version{cluster.New, cluster.New, cluster.Old} {
		f.Error(capability[cluster.Upgrader](f).Upgrade(f.ctx, v, "n1"), "it runs")
		f.must(f.killer().Kill(f.ctx, "n1"))
		f.must(capability[cluster.Upgrader](f).Upgrade(f.ctx, v, "n1"))
		f.must(f.killer().Restart(f.ctx, "n1"))
		f.expectValue("n1", "7")
		is, err := capability[cluster.Inspector](f).Inspect(f.ctx, "n1")
		f.must(err)
		f.Equal(v, is.Version)
	}
}

func (f *fixture) testKillPaused() {
	f.must(f.write("n1", "6"))
	f.must(f.pauser().Pause(f.ctx, "n1"))
	f.must(f.killer().Kill(f.ctx, "n1"))
	f.must(f.killer().Restart(f.ctx, "n1"))
	f.expectValue("n1", "6")
}

func (f *fixture) testCutIn()  { f.testCut(linksInto("n1")) }
func (f *fixture) testCutOut() { f.testCut(linksOutOf("n1")) }

func (f *fixture) testCut(cut []cluster.Link) {
	f.monitor.expectCut(f, nil)
	f.must(f.network().Cut(f.ctx, cut))
	f.monitor.expectCut(f, cut)
	f.must(f.network().Mend(f.ctx, cut))
	f.must(f.network().Mend(f.ctx, cut))
	f.monitor.expectCut(f, nil)
}

func (f *fixture) testCutBothWays() {
	in, out := linksInto("n1"), linksOutOf("n1")
	f.monitor.expectCut(f, nil)
	f.must(f.network().Cut(f.ctx, slices.Concat(in, out)))
	f.monitor.expectCut(f, slices.Concat(in, out))
	f.must(f.network().Mend(f.ctx, out))
	f.monitor.expectCut(f, in)
	f.must(f.network().Mend(f.ctx, slices.Concat(in, out)))
	f.monitor.expectCut(f, nil)
}

func (f *fixture) testCutOverRestart() {
	// Behind a cut of one direction, n1 would not learn of its peer's restart, and might go on using a dead connection.
	cut := slices.Concat(linksInto("n1"), linksOutOf("n1"))
	for _, n := range []history.NodeID{"n1", "n2"} {
		f.monitor.expectCut(f, nil)
		f.must(f.network().Cut(f.ctx, cut))
		f.must(f.killer().Kill(f.ctx, n))
		f.must(f.killer().Restart(f.ctx, n))
		f.monitor.expectCut(f, cut)
		f.must(f.network().Mend(f.ctx, cut))
	}
	f.monitor.expectCut(f, nil)
}

func (f *fixture) testAct() {
	for _, err := range []error{nil, errors.New("some failure")} {
		act := &cluster.Action{Name: "act", Do: func(ctx context.Context) error {
			return errors.Join(ctx.Err(), err)
		}}
		f.c.Act(act)
		done, ok := f.c.Await(f.ctx, f.c.Now()+maxWait)
		f.True(ok)
		f.Same(act, done.Action)
		f.ErrorIs(done.Err, err)
	}
}

func (f *fixture) testLog() {
	logger := capability[cluster.Logger](f)
	read := func(n history.NodeID) string {
		var log strings.Builder
		f.must(logger.Log(f.ctx, n, &log))
		return log.String()
	}
	before := read("n3")
	f.Contains(before, "n3 ")
	f.must(f.killer().Kill(f.ctx, "n3"))
	f.must(f.killer().Restart(f.ctx, "n3"))
	f.eventually(func() bool {
		after := read("n3")
		return strings.HasPrefix(after, before) && strings.Count(after, "starts") == strings.Count(before, "starts")+1
	})
	f.NotContains(read("n2"), "n3 ")
}

func (f *fixture) testLogWatch() {
	// Every node has logged this line before.
	watch, err := capability[cluster.LogWatcher](f).WatchLogs(regexp.MustCompile(`^n\d .* starts$`))
	f.must(err)
	defer watch.Close()

	var node history.NodeID
	var waiting sync.WaitGroup
	waiting.Go(func() { node, err = watch.Wait(f.ctx) })
	killErr := f.killer().Kill(f.ctx, "n2")
	if restartErr := errors.Join(killErr, f.killer().Restart(f.ctx, "n2")); restartErr != nil {
		watch.Close()
		waiting.Wait()
		f.must(restartErr)
	}

	waiting.Wait()
	f.must(err)
	f.Equal(history.NodeID("n2"), node)
}
