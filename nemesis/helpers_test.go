package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"pgregory.net/rapid"

	"senkei/harness/cluster"
	"senkei/history"
)

func nodes(n int) []history.NodeID {
	var all []history.NodeID
	for i := range n {
		all = append(all, history.NodeID(fmt.Sprintf("n%d", i+1)))
	}
	return all
}

func view(n int, seed uint64) View {
	return View{Nodes: nodes(n), Leader: "n2", Rand: rand.New(rand.NewPCG(seed, 0))}
}

var (
	leader    = Targets{Spec: Leader}
	everyNode = Targets{Spec: All}
)

// recordingCluster is a fake cluster with every capability. It records the calls that it receives.
type recordingCluster struct {
	cluster.Cluster
	calls []string
	err   error
	ahead time.Duration // clock offset
}

func (r *recordingCluster) note(what string, on any) error {
	r.calls = append(r.calls, fmt.Sprint(what, " ", on))
	return r.err
}

func (r *recordingCluster) Kill(_ context.Context, n ...history.NodeID) error {
	return r.note("kill", n)
}
func (r *recordingCluster) Restart(_ context.Context, n ...history.NodeID) error {
	return r.note("restart", n)
}
func (r *recordingCluster) Remove(_ context.Context, n ...history.NodeID) error {
	return r.note("remove", n)
}
func (r *recordingCluster) Add(_ context.Context, n ...history.NodeID) error { return r.note("add", n) }
func (r *recordingCluster) Transfer(_ context.Context, to history.NodeID) error {
	return r.note("transfer", to)
}
func (r *recordingCluster) Pause(_ context.Context, n ...history.NodeID) error {
	return r.note("pause", n)
}
func (r *recordingCluster) Resume(_ context.Context, n ...history.NodeID) error {
	return r.note("resume", n)
}
func (r *recordingCluster) Cut(_ context.Context, l []cluster.Link) error  { return r.note("cut", l) }
func (r *recordingCluster) Mend(_ context.Context, l []cluster.Link) error { return r.note("mend", l) }

func (r *recordingCluster) CutPower(_ context.Context, n ...history.NodeID) error {
	return r.note("cut power", n)
}
func (r *recordingCluster) Replace(_ context.Context, n ...history.NodeID) error {
	return r.note("replace", n)
}
func (r *recordingCluster) Jump(_ context.Context, by time.Duration, n ...history.NodeID) error {
	r.ahead += by
	return r.note(fmt.Sprint("jump ", by), n)
}
func (r *recordingCluster) Rate(_ context.Context, percent int, n ...history.NodeID) error {
	return r.note(fmt.Sprint("rate ", percent), n)
}
func (r *recordingCluster) Strobe(_ context.Context, by, period time.Duration, n ...history.NodeID) error {
	return r.note(fmt.Sprint("strobe ", by, " ", period), n)
}
func (r *recordingCluster) ReadClock(context.Context, history.NodeID) (cluster.ClockReading, error) {
	return cluster.ClockReading{Ahead: r.ahead, Rate: 100}, nil
}
func (r *recordingCluster) Terminate(_ context.Context, n ...history.NodeID) error {
	return r.note("terminate", n)
}
func (r *recordingCluster) Limit(_ context.Context, l cluster.Limits, n ...history.NodeID) error {
	return r.note(fmt.Sprint("limit ", l), n)
}
func (r *recordingCluster) Stall(_ context.Context, oneIn int, n ...history.NodeID) error {
	return r.note(fmt.Sprint("stall ", oneIn), n)
}

func (r *recordingCluster) StallAtLocks(_ context.Context, oneIn int, n ...history.NodeID) error {
	return r.note(fmt.Sprint("stall locks ", oneIn), n)
}
func (r *recordingCluster) LoseClients(_ context.Context, lost cluster.ClientLoss, n ...history.NodeID) error {
	return r.note(fmt.Sprint("lose clients ", lost), n)
}
func (r *recordingCluster) Answers(_ context.Context, n history.NodeID) error {
	return r.note("ask", n)
}
func (r *recordingCluster) Trouble(_ context.Context, f cluster.DiskFault, n ...history.NodeID) error {
	return r.note("trouble "+string(f.Trouble)+f.Files, n)
}
func (r *recordingCluster) Cure(_ context.Context, f cluster.DiskFault, n ...history.NodeID) error {
	return r.note("cure "+string(f.Trouble)+f.Files, n)
}
func (r *recordingCluster) SwapDisks(_ context.Context, with cluster.DiskFaultKind, n ...history.NodeID) error {
	return r.note("swap "+string(with), n)
}
func (r *recordingCluster) ReturnDisks(_ context.Context, n ...history.NodeID) error {
	return r.note("return", n)
}
func (r *recordingCluster) Shape(_ context.Context, l []cluster.Link, t cluster.Traffic) error {
	return r.note(fmt.Sprint("shape ", t), l)
}
func (r *recordingCluster) TestLinks(
	_ context.Context, l []cluster.Link, t cluster.LinkTest,
) ([]cluster.LinkResult, error) {
	return nil, r.note(fmt.Sprint("test ", t), l)
}
func (r *recordingCluster) TestDisk(_ context.Context, n history.NodeID, files string) (cluster.DiskTest, error) {
	return cluster.DiskTest{}, r.note("test disk "+files, n)
}
func (r *recordingCluster) ReadDisk(_ context.Context, n history.NodeID) (cluster.DiskDamage, error) {
	return cluster.DiskDamage{}, r.note("read disk", n)
}
func (r *recordingCluster) Inspect(_ context.Context, n history.NodeID) (cluster.NodeState, error) {
	return cluster.NodeState{}, r.note("inspect", n)
}
func (r *recordingCluster) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	return cluster.Status{}, r.note("status", n)
}
func (r *recordingCluster) Unshape(_ context.Context, l []cluster.Link) error {
	return r.note("unshape", l)
}
func (r *recordingCluster) CutKinds(_ context.Context, l []cluster.Link, kinds []string) error {
	return r.note(fmt.Sprint("cut ", kinds), l)
}

// ShapedNetwork is a cluster that remembers the shaping of each link. Its link tests show only delays.
// It is exported for the tests of package nemesis_test.
type ShapedNetwork struct {
	cluster.Cluster
	Links map[cluster.Link]cluster.Traffic
}

func (n ShapedNetwork) Shape(_ context.Context, links []cluster.Link, t cluster.Traffic) error {
	for _, l := range links {
		n.Links[l] = t
	}
	return nil
}

func (n ShapedNetwork) Unshape(ctx context.Context, links []cluster.Link) error {
	return n.Shape(ctx, links, cluster.Traffic{})
}

func (n ShapedNetwork) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	var results []cluster.LinkResult
	for _, l := range links {
		r := cluster.LinkResult{Link: l, Sent: t.Packets, Delay: n.Links[l].Delay}
		if r.Delay <= t.Wait {
			r.Received = t.Packets
		}
		results = append(results, r)
	}
	return results, nil
}

// bareCluster is a cluster without capabilities.
type bareCluster struct{ cluster.Cluster }

var (
	anyName  = rapid.StringMatching(`[A-Za-z0-9][A-Za-z0-9._-]{0,5}`)
	anyNames = rapid.Custom(func(t *rapid.T) []history.NodeID {
		var names []history.NodeID
		for _, n := range rapid.SliceOfNDistinct(anyName, 1, 5, rapid.ID[string]).Draw(t, "names") {
			names = append(names, history.NodeID(n))
		}
		return names
	})
	anyTargets = rapid.Custom(func(t *rapid.T) Targets {
		if rapid.Bool().Draw(t, "open") {
			return Targets{
				Spec: rapid.SampledFrom([]Spec{
					One, Some, Minority, Majority, Leader, Follower, LeaderAndFollower,
				}).Draw(t, "spec"),
			}
		}
		return Targets{Names: anyNames.Draw(t, "targets")}
	})
	anyPartition = rapid.Custom(func(t *rapid.T) Partition {
		f := Partition{Shape: rapid.SampledFrom(Shapes).Draw(t, "shape")}
		open := rapid.Bool().Draw(t, "open")
		switch f.Shape {
		case Isolate:
			f.Targets = anyTargets.Draw(t, "targets")
		case OneWay:
			f.Targets = anyTargets.Draw(t, "targets")
			f.Direction = rapid.SampledFrom([]Direction{Out, In}).Draw(t, "direction")
		case Halves, Bridge:
			if names := anyNames.Draw(t, "groups"); len(names) >= 2 && !open {
				cut := rapid.IntRange(1, len(names)-1).Draw(t, "cut")
				f.Groups = [][]history.NodeID{names[:cut], names[cut:]}
			}
		case Ring:
			if names := anyNames.Draw(t, "ends"); len(names) >= 2 && !open {
				f.Links = LinksBetween(names[:1], names[1:])
			}
		case Listed:
			f.Links = LinksBetween([]history.NodeID{"n1"}, []history.NodeID{"n2", "n3"})
		}
		if rapid.Bool().Draw(t, "selective") {
			f.Messages = rapid.SliceOfNDistinct(rapid.StringMatching(`[A-Za-z][A-Za-z0-9_]{0,9}`), 1, 4,
				rapid.ID[string]).Draw(t, "messages")
		}
		return f
	})
	few     = func(targets Targets) bool { return targets.Spec != Majority }
	anyDisk = rapid.Custom(func(t *rapid.T) Disk {
		f := Disk{Trouble: rapid.SampledFrom(DiskFaultKinds).Draw(t, "trouble")}
		if !f.swapsDisks() {
			f.Files = rapid.StringMatching(`[a-z*?.]{0,5}`).Draw(t, "files")
		}
		if f.losesData() {
			f.Targets = anyTargets.Filter(few).Draw(t, "targets")
		} else {
			f.Targets = anyTargets.Draw(t, "targets")
		}
		return f
	})
	anyClock = rapid.Custom(func(t *rapid.T) Clock {
		f := Clock{Targets: anyTargets.Draw(t, "targets")}
		if rapid.Bool().Draw(t, "jump") {
			if rapid.Bool().Draw(t, "strobes") {
				f.Strobe = Duration(rapid.Int64Range(int64(strobeMin), int64(strobeMax)).Draw(t, "strobe"))
			}
			f.Jump = Duration(rapid.Int64Range(-int64(TimeMax),
				int64(TimeMax)).Filter(func(n int64) bool { return n != 0 }).Draw(t, "by"))
		} else {
			f.Rate = rapid.IntRange(1, ClockRateMax).Filter(func(n int) bool { return n != 100 }).Draw(t, "rate")
		}
		return f
	})
	anyRoute = rapid.Custom(func(t *rapid.T) Route {
		if names := anyNames.Draw(t, "ends"); len(names) >= 2 && rapid.Bool().Draw(t, "links") {
			return Route{Links: LinksBetween(names[:1], names[1:])}
		}
		return Route{
			Targets:   anyTargets.Draw(t, "targets"),
			Direction: rapid.SampledFrom([]Direction{"", Out, In}).Draw(t, "direction"),
		}
	})
	anyDelay = rapid.Custom(func(t *rapid.T) Delay {
		delay := rapid.Int64Range(int64(delayMin), int64(delayMax)).Draw(t, "delay")
		return Delay{
			anyRoute.Draw(t, "route"), Duration(delay), Duration(rapid.Int64Range(0, delay).Draw(t, "jitter")),
			rapid.SampledFrom(append(cluster.Distributions, "")).Draw(t, "distribution"),
		}
	})
	anyTraffic = rapid.Custom(func(t *rapid.T) Traffic {
		times, percent := rapid.Int64Range(0, int64(delayMax)), rapid.IntRange(0, 100)
		return Traffic{
			Route: anyRoute.Draw(t, "route"),
			Delay: Duration(times.Draw(t, "delay")), Jitter: Duration(times.Draw(t, "jitter")),
			Loss: percent.Draw(t, "loss"), Duplicate: percent.Draw(t, "duplicate"), Reorder: percent.Draw(t, "reorder"),
		}
	}).Filter(func(f Traffic) bool { return f.Check() == nil })
	anyFault = rapid.Custom(func(t *rapid.T) Fault {
		switch kind := rapid.SampledFrom(allKinds.Names()).Draw(t, "kind"); kind {
		case "kill":
			return Kill{anyTargets.Draw(t, kind)}
		case "pause":
			return Pause{anyTargets.Draw(t, kind)}
		case "partition":
			return anyPartition.Draw(t, kind)
		case "member":
			return Member{anyTargets.Filter(few).Draw(t, kind)}
		case "transfer":
			if rapid.Bool().Draw(t, "open") {
				return Transfer{}
			}
			return Transfer{To: history.NodeID(anyName.Draw(t, "to"))}
		case "power":
			return Power{anyTargets.Draw(t, kind)}
		case "replace":
			return Replace{anyTargets.Filter(few).Draw(t, kind)}
		case "clock":
			return anyClock.Draw(t, kind)
		case "disk":
			return anyDisk.Draw(t, kind)
		case "traffic":
			return anyTraffic.Draw(t, kind)
		case "delay":
			return anyDelay.Draw(t, kind)
		case "bandwidth":
			return Bandwidth{anyRoute.Draw(t, kind), rapid.IntRange(kbpsMin, kbpsMax).Draw(t, "kbps")}
		case "terminate":
			return Terminate{anyTargets.Draw(t, kind)}
		case "restart":
			return Restart{
				Targets: anyTargets.Draw(t, kind), Order: rapid.SampledFrom(append(RestartOrders, "")).Draw(t, "order"),
				Version: rapid.SampledFrom(append(RestartVersions, "")).Draw(t, "version"),
			}
		case "crash":
			return Crash{
				Targets: anyTargets.Draw(t, kind), When: rapid.SampledFrom(CrashSides).Draw(t, "when"),
				Call: rapid.SampledFrom(DiskCalls).Draw(t, "call"), Files: "*.wal",
				Count: rapid.IntRange(0, crashCountMax).Draw(t, "count"), Power: rapid.Bool().Draw(t, "power"),
			}
		case "cpu":
			return CPU{anyTargets.Draw(t, kind), rapid.IntRange(1, CPUPercentMax).Draw(t, "percent")}
		case "stall":
			oneIn := rapid.IntRange(StallOneInMin, stallOneInMax).Draw(t, "one-in")
			return Stall{Targets: anyTargets.Draw(t, kind), OneIn: oneIn, Locks: rapid.Bool().Draw(t, "locks")}
		case "memory":
			return Memory{anyTargets.Draw(t, kind), rapid.IntRange(memoryMin, memoryMax).Draw(t, "mib")}
		case "reset":
			return Reset{anyRoute.Draw(t, kind)}
		case "flap":
			return Flap{
				anyRoute.Draw(t, kind), Duration(rapid.Int64Range(int64(flapMin), int64(flapMax)).Draw(t, "every")),
			}
		case "clients":
			return Clients{anyTargets.Draw(t, kind), rapid.SampledFrom([]Direction{"", Out, In}).Draw(t, "direction")}
		case "loss", "duplicate", "reorder", "corrupt":
			return percentage(kind, anyRoute.Draw(t, kind), rapid.IntRange(1, 100).Draw(t, "percent"))
		default:
			panic("anyFault needs a case for the kind " + kind)
		}
	})
	anyTime = rapid.Map(rapid.Int64Range(0, int64(TimeMax)),
		func(n int64) time.Duration { return time.Duration(n) })
	anyExpectations = rapid.Custom(func(t *rapid.T) Expectations {
		var all Expectations
		for _, o := range rapid.SliceOfNDistinct(rapid.SampledFrom(observables), 1, 3,
			func(o observableSpec) Observable { return o.Observable }).Draw(t, "expected") {
			e := Expectation{Of: o.Observable, Is: anyTime.Draw(t, "within").String()}
			if o.Is != nil {
				e.Is = rapid.SampledFrom(o.Is).Draw(t, "is")
			}
			all = append(all, e)
		}
		return all
	})
	anySchedule = rapid.Custom(func(t *rapid.T) Schedule {
		var s Schedule
		for range rapid.IntRange(0, 6).Draw(t, "steps") {
			s = append(s, anyStep(t, s))
		}
		return s
	})
)

// anyStep draws a step, which may wait for earlier steps.
func anyStep(t *rapid.T, before Schedule) Step {
	s := Step{At: anyTime.Draw(t, "at"), For: anyTime.Draw(t, "for")}
	if rapid.IntRange(0, 4).Draw(t, "expectation only") == 0 {
		s.Expect = anyExpectations.Draw(t, "expect")
		return s
	}
	s.Fault = anyFault.Draw(t, "fault")
	if s.Fault.Damage().Momentary {
		s.For = 0
	}
	if rapid.Bool().Draw(t, "expect") {
		s.Expect = anyExpectations.Draw(t, "expectations")
	}
	if rapid.Bool().Draw(t, "led") {
		s.Led, s.Begun = "n2", anyTime.Draw(t, "begun")
	}
	if rapid.Bool().Draw(t, "repeated") {
		s.Times = rapid.IntRange(0, StepsMax).Draw(t, "times")
		s.Every = time.Duration(rapid.Int64Range(max(1, int64(s.For)), int64(TimeMax)).Draw(t, "every"))
	}
	if rapid.Bool().Draw(t, "waits") {
		s.At, s.Every = 0, 0
		possible := append(slices.Clone(startEvents), "200ms")
		for i, earlier := range before {
			if earlier.Fault != nil {
				possible = append(possible, OfStep(i+1, Holds), OfStep(i+1, Over))
			}
		}
		s.After = rapid.SliceOfN(rapid.SampledFrom(possible), 1, 3).Draw(t, "after")
	}
	return s
}

func (c *recordingCluster) CrashAt(ctx context.Context, _ cluster.CrashPoint, nodes ...history.NodeID) error {
	return c.Kill(ctx, nodes...)
}

func (*recordingCluster) CrashedAt(history.NodeID) string { return "before syncing log" }

func (*recordingCluster) TakeDiskCalls() []cluster.DiskCallCount { return nil }
