package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Crash kills its targets, or cuts their power, just before or after one of their disk calls. Healing starts them
// again. See [cluster.CrashPoint] for the fields that select the call.
type Crash struct {
	Targets Targets          `yaml:"targets" json:"targets"`
	When    string           `yaml:"when,omitempty" json:"when,omitempty"` // "before" (the default) or "after"
	Call    cluster.DiskCall `yaml:"call,omitempty" json:"call,omitempty"`
	Files   string           `yaml:"files,omitempty" json:"files,omitempty"`
	Count   int              `yaml:"count,omitempty" json:"count,omitempty"`
	Power   bool             `yaml:"power,omitempty" json:"power,omitempty"`
	Down    Duration         `yaml:"down,omitempty" json:"down,omitempty"`
	// Terminate stops the targets with their stop signal. It excludes Power.
	Terminate bool `yaml:"terminate,omitempty" json:"terminate,omitempty"`
	// Point says where a target crashed. It is set only in a run's record of the fault; see [Crash.Located].
	Point string `yaml:"point,omitempty" json:"point,omitempty"`
}

const (
	crashCountMax = 1_000_000
	// crashDownMax leaves the targets time to reach the point before the injection times out.
	crashDownMax = Duration(8 * time.Second)
)

// The valid values of the fields When and Call of a [Crash].
var (
	CrashSides = []string{"before", "after"}
	DiskCalls  = []cluster.DiskCall{
		cluster.CallCreate, cluster.CallWrite, cluster.CallSync, cluster.CallTruncate, cluster.CallRename,
		cluster.CallRemove,
	}
)

var crashKind = Describe[Crash](Kind{
	Summary: "a crash at a disk call: targets killed, or their power cut, just before or after it",
	Example: "{at: 3s, for: 1s, fault: crash, targets: one, when: after, down: 100ms}",
	More:    []string{"{at: 3s, for: 1s, fault: crash, targets: one, down: 100ms, power: true}"},
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"when", "whether the crash comes before the call (the default) or after it", textfmt.JoinCommas(CrashSides)},
		{"call", "the kind of call; default any", textfmt.JoinCommas(DiskCalls)},
		{"files", "the names of the files", "a pattern such as '*.wal', with * and ? as wildcards; default all files"},
		{"count", "which of the matching calls; default the next", fmt.Sprint("1 to ", crashCountMax)},
		{"power", "also lose what is not synced", "true or false"},
		{"down", "kill the targets first and restart them after this time, so that they crash while they recover",
			"up to " + crashDownMax.String()},
		{"terminate", "send SIGTERM instead, and let the call go on", "true or false"},
		{"point", "where a target crashed; a run writes it, and a schedule need not", "any text"},
	},
	Draw: func(d *Draws) Fault {
		return Crash{
			Targets: d.Targets(), When: CrashSides[d.Rand.IntN(2)], Count: 1 + d.Rand.IntN(10),
			Power: d.Rand.IntN(2) == 0,
		}
	},
})

// Kind returns "crash".
func (Crash) Kind() string { return "crash" }

// String returns for instance "kill n2 after the next rename of *.new", or once the fault has happened, "kill n2: n2
// crashed after renaming snapshot.new and before writing log".
func (f Crash) String() string {
	text := f.Halt().String()
	if f.Point != "" {
		return text + ": " + f.Point
	}
	call := cmp.Or(string(f.Call), "disk call")
	if f.Count > 1 {
		call = fmt.Sprintf("%s number %d", call, f.Count)
	} else {
		call = "the next " + call
	}
	text += fmt.Sprintf(" %s %s", cmp.Or(f.When, "before"), call)
	if f.Files != "" {
		text += " of " + f.Files
	}
	if f.Down > 0 {
		text += ", during a recovery"
	}
	return text
}

// Halt returns the fault that stops the targets in the same way, but at once.
func (f Crash) Halt() Fault {
	switch {
	case f.Power:
		return Power{f.Targets}
	case f.Terminate:
		return Terminate{f.Targets}
	}
	return Kill{f.Targets}
}

// Bind implements [Fault].
func (f Crash) Bind(v View) (Fault, error) {
	f.Point = ""
	return bindTargets(&f, &f.Targets, Targets.Bind, v)
}

// Needs implements [Fault]. The cluster must see the nodes' disk calls, and be able to cut their power.
func (Crash) Needs() []cluster.Capability {
	return append(Power{}.Needs(), cluster.CanCrashAtCalls)
}

// Inject waits for the disk call, and stops the targets. If the call does not come, it stops them all the same.
func (f Crash) Inject(ctx context.Context, c cluster.Cluster) error {
	point := cluster.CrashPoint{
		Call: f.Call, Files: f.Files, Count: f.Count, After: f.When == "after", Power: f.Power,
		Down: time.Duration(f.Down), Terminate: f.Terminate,
	}
	crash := func(crasher cluster.Crasher, ctx context.Context, nodes ...history.NodeID) error {
		return crasher.CrashAt(ctx, point, nodes...)
	}
	return Hit(ctx, c, f.String(), crash, f.Targets)
}

// Located returns f with Point set. Call it after Inject. The result is false if no target reached the point.
func (f Crash) Located(c cluster.Cluster) (Crash, bool) {
	if crasher, err := cluster.As[cluster.Crasher](c); err == nil {
		for _, n := range f.Targets.Names {
			if where := crasher.CrashedAt(n); where != "" {
				f.Point = fmt.Sprintf("%s crashed %s", n, where)
				return f, true
			}
		}
	}
	f.Point = "the crash point was not reached"
	return f, false
}

// Heal restarts the targets.
func (f Crash) Heal(ctx context.Context, c cluster.Cluster) error {
	return Kill{f.Targets}.Heal(ctx, c)
}

// Probe checks that the targets are stopped or running, and that a power cut lost only unsynced data.
func (f Crash) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	if f.Power {
		return Power{f.Targets}.Probe(ctx, c, want)
	}
	return Kill{f.Targets}.Probe(ctx, c, want)
}

// Damage implements [Fault]. The targets are down.
func (f Crash) Damage() Damage { return Kill{f.Targets}.Damage() }

// Check implements [Fault].
func (f Crash) Check() error {
	switch {
	case f.Count < 0 || f.Count > crashCountMax:
		return fmt.Errorf("count: %d is not 1 to %d", f.Count, crashCountMax)
	case f.Power && f.Terminate:
		return errors.New("a node without power gets no signal: omit power or terminate")
	case f.Down < 0 || f.Down > crashDownMax:
		return fmt.Errorf("down: %s is not between 0s and %s", f.Down, crashDownMax)
	}
	return cmp.Or(checkOneOf("when", f.When, CrashSides), checkOneOf("call", f.Call, DiskCalls),
		checkFilePattern(f.Files), f.Targets.Check())
}
