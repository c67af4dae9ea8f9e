package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Disk is a fault that makes its targets' disks misbehave, for example by being slow or full. The Trouble
// field selects how.
//
// If the fault stopped a node, healing restarts the node. If the fault swapped a node's disk, healing gives
// the node its original disk back.
type Disk struct {
	// The nodes whose disks are affected. They must be a minority if the fault loses data, that is, if
	// Trouble is cluster.DiskRotten, DiskEmpty or DiskOld.
	Targets Targets               `yaml:"targets" json:"targets"`
	Trouble cluster.DiskFaultKind `yaml:"trouble" json:"trouble"`
	// Files restricts the fault to files whose names match this pattern; see cluster.DiskFault.
	Files string `yaml:"files,omitempty" json:"files,omitempty"`
	// Delay and Percent set the fault's strength; see cluster.DiskFault.
	Delay   Duration `yaml:"delay,omitempty" json:"delay,omitempty"`
	Percent int      `yaml:"percent,omitempty" json:"percent,omitempty"`
	// Crashable lets [Kill], [Terminate] and [Power] hit the nodes while their disks are stalled, instead of waiting.
	Crashable bool `yaml:"crashable,omitempty" json:"crashable,omitempty"`
}

const diskDelayMax = Duration(time.Minute)

// DiskFaultKinds lists the valid values of Disk.Trouble.
var DiskFaultKinds = []cluster.DiskFaultKind{
	cluster.DiskSlow, cluster.DiskStalled, cluster.DiskFailing, cluster.DiskFull, cluster.DiskRotten,
	cluster.DiskUnsyncable, cluster.DiskEmpty, cluster.DiskOld,
}

var diskKind = Describe[Disk](Kind{
	Summary: "disks in trouble: slow, stalled, failing, full, rotten, or swapped for old or empty ones",
	Example: "{at: 3s, for: 2s, fault: disk, targets: leader, trouble: slow}",
	More: []string{
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: stalled}",
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: failing}",
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: unsyncable}",
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: full}",
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: slow, files: '*.log'}",
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: rotten}",
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: old}",
		"{at: 3s, for: 2s, fault: disk, targets: one, trouble: empty}",
	},
	Parameters: []Parameter{
		TargetsParameter(AnySpec...),
		{"trouble", "what is wrong with the disks; rotten, empty and old ones are a minority", textfmt.JoinCommas(DiskFaultKinds)},
		{"files", "the names of the affected files",
			"a pattern such as '*.log', with * and ? as wildcards; default all files"},
		{"delay", "how much longer each sync of a slow disk takes", "up to " + diskDelayMax.String()},
		{"percent", "the share of calls that fail on a failing or unsyncable disk", "1 to 100; default all"},
		{"crashable", "kill, terminate and power may hit a stalled node; such a step implies it", "true"},
	},
	LosesDisks: true,
	Draw:       drawDisk,
})

// drawDisk returns a random disk fault. Successive calls take turns making the disk slow, stalled, failing,
// full or corrupted.
func drawDisk(d *Draws) Fault {
	possible := []cluster.DiskFaultKind{cluster.DiskSlow, cluster.DiskStalled, cluster.DiskFailing, cluster.DiskFull}
	// Corruption destroys a node's data, so use it only if the cluster is large enough to survive that.
	if MaxMinority(d.Nodes) != 0 {
		possible = append(possible, cluster.DiskRotten)
	}
	f := Disk{Trouble: possible[d.Turn("trouble", len(possible))]}
	if f.losesData() {
		f.Targets = d.FewTargets()
	} else {
		f.Targets = d.Targets()
	}
	return f
}

// swapsDisks reports whether the fault restarts its targets on a substitute disk, which is either empty or an
// old copy.
func (f Disk) swapsDisks() bool {
	return f.Trouble == cluster.DiskEmpty || f.Trouble == cluster.DiskOld
}

// losesData reports whether the fault destroys data that a node had made durable.
func (f Disk) losesData() bool { return f.Trouble == cluster.DiskRotten || f.swapsDisks() }

func (Disk) Kind() string { return "disk" }

// String returns for instance "disk: n1, n4 slow".
func (f Disk) String() string {
	text := fmt.Sprintf("disk: %s %s", f.Targets, f.Trouble)
	if f.Delay > 0 {
		text += " by " + f.Delay.String()
	}
	if f.Percent > 0 {
		text += fmt.Sprintf(" in %d%% of calls", f.Percent)
	}
	if f.Files != "" {
		text += " for " + f.Files
	}
	return text
}

// Bind resolves the targets to node names. If the fault loses data, Bind fails when too many nodes would be
// without their disks at once; see budget.go.
func (f Disk) Bind(v View) (Fault, error) {
	if f.losesData() {
		return bindTargets(&f, &f.Targets, Targets.bindForDiskLoss, v)
	}
	return bindTargets(&f, &f.Targets, Targets.Bind, v.excluding(func(d Damage) []history.NodeID { return d.Disks }))
}

// Needs implements [Fault]. The cluster must be able to inject disk faults and to test disks. A fault that
// swaps disks, or that sets the Files field, also needs cluster.CanSwapDisks.
func (f Disk) Needs() []cluster.Capability {
	needs := []cluster.Capability{cluster.CanTroubleDisks, cluster.CanTestDisks}
	if f.swapsDisks() || f.Files != "" {
		needs = append(needs, cluster.CanSwapDisks)
	}
	return needs
}

// Inject makes the targets' disks misbehave. For cluster.DiskEmpty and DiskOld, it restarts the targets on
// substitute disks.
func (f Disk) Inject(ctx context.Context, c cluster.Cluster) error {
	if f.swapsDisks() {
		return Hit(ctx, c, f.String(),
			func(disks cluster.DiskSwapper, ctx context.Context, nodes ...history.NodeID) error {
				return disks.SwapDisks(ctx, f.Trouble, nodes...)
			}, f.Targets)
	}
	return Hit(ctx, c, f.String(), func(disks cluster.Disks, ctx context.Context, nodes ...history.NodeID) error {
		return disks.Trouble(ctx, f.fault(), nodes...)
	}, f.Targets)
}

func (f Disk) fault() cluster.DiskFault {
	return cluster.DiskFault{
		Trouble: f.Trouble, Files: f.Files, Delay: time.Duration(f.Delay), Percent: f.Percent, Crashable: f.Crashable,
	}
}

// Heal ends the fault, and waits until the targets are serving requests again.
func (f Disk) Heal(ctx context.Context, c cluster.Cluster) error {
	if f.swapsDisks() {
		return Hit(ctx, c, "heal "+f.String(), cluster.DiskSwapper.ReturnDisks, f.Targets)
	}
	return Hit(ctx, c, "heal "+f.String(),
		func(disks cluster.Disks, ctx context.Context, nodes ...history.NodeID) error {
			return disks.Cure(ctx, f.fault(), nodes...)
		}, f.Targets)
}

// slowSync is the threshold above which a probe considers a disk slow. A small sync on a healthy disk rarely
// takes this long.
const slowSync = 25 * time.Millisecond

// Probe checks whether the fault is in force on each target's disk. For most modes, it writes and syncs a
// test file. For the modes that corrupt or swap a disk, it looks for the wrong bytes or the substitute disk.
func (f Disk) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	return probeDisks(ctx, c, f.Targets.Names,
		func(disks cluster.DiskTester, n history.NodeID) (saw string, in bool, err error) {
			if f.losesData() {
				is, err := disks.ReadDisk(ctx, n)
				if f.swapsDisks() {
					return fmt.Sprintf("the disk is another one: %t", is.Swapped), is.Swapped, err
				}
				return fmt.Sprintf("%d wrong bytes: %s", len(is.Rotten),
					strings.Join(is.Rotten, "; ")), len(is.Rotten) > 0, err
			}
			is, err := f.testDisk(ctx, disks, n, want)
			switch took := is.Took.Round(100 * time.Microsecond); {
			case is.Write != nil:
				saw = fmt.Sprintf("a write failed: %v", is.Write)
			case is.Sync != nil:
				saw = fmt.Sprintf("a sync failed: %v", is.Sync)
			case is.Hangs:
				saw = fmt.Sprintf("a write had not ended after %v", took)
			default:
				saw = fmt.Sprintf("a write was synced within %v", took)
			}
			if want == Healed {
				broken := is.Write != nil || is.Sync != nil || is.Hangs
				stillSlow := f.Trouble == cluster.DiskSlow && is.Took >= max(slowSync, time.Duration(f.Delay))
				return saw, broken || stillSlow, err
			}
			return saw, f.isDetectedBy(is), err
		}, want)
}

// testDisk makes a test write. If only some calls should fail, it repeats the write until one does.
func (f Disk) testDisk(
	ctx context.Context, disks cluster.DiskTester, n history.NodeID, want FaultState,
) (cluster.DiskTest, error) {
	const expectedFailures = 15 // so that none occurs less than once in a million probes
	for tries := 1; ; tries++ {
		is, err := disks.TestDisk(ctx, n, f.Files)
		mayRetry := want == Active && f.Percent > 0 && tries*f.Percent < 100*expectedFailures
		if !mayRetry || err != nil || is.Hangs || f.isDetectedBy(is) {
			return is, err
		}
	}
}

// isDetectedBy reports whether the result of a test write shows this fault's symptom, such as a slow sync.
func (f Disk) isDetectedBy(is cluster.DiskTest) bool {
	switch f.Trouble {
	case cluster.DiskSlow:
		if f.Delay > 0 { // a long delay outlasts the test
			return is.Took >= time.Duration(f.Delay) || is.Hangs
		}
		return is.Took >= slowSync && !is.Hangs
	case cluster.DiskStalled:
		return is.Hangs
	case cluster.DiskUnsyncable:
		return is.Sync != nil
	default:
		return is.Write != nil
	}
}

// Damage tells other faults what they must stay away from. A node with a slow disk keeps working, so only
// further disk faults must avoid that node. Any other disk fault may make the node block, stop or fail to
// restart, so all other faults must avoid the node, except as f.Crashable allows.
func (f Disk) Damage() Damage {
	names := f.Targets.Names
	switch {
	case f.Trouble == cluster.DiskSlow:
		return Damage{Disks: names}
	case f.losesData():
		return Damage{Nodes: names, Lost: names}
	default:
		return Damage{Nodes: names, isCrashable: f.Crashable}
	}
}

func (f Disk) Check() error {
	if err := checkFilePattern(f.Files); err != nil {
		return err
	}
	failsCalls := f.Trouble == cluster.DiskFailing || f.Trouble == cluster.DiskUnsyncable
	switch {
	case !slices.Contains(DiskFaultKinds, f.Trouble):
		return fmt.Errorf("trouble %.40q is unknown; choose one of %s", f.Trouble, textfmt.JoinCommas(DiskFaultKinds))
	case f.Delay != 0 && f.Trouble != cluster.DiskSlow:
		return fmt.Errorf("only a slow disk has a delay: write `fault: slow-disk`, or omit it to keep the disk %s", f.Trouble)
	case f.Delay < 0 || f.Delay > diskDelayMax:
		return fmt.Errorf("delay: %s is not between 0s and %s", f.Delay, diskDelayMax)
	case f.Percent < 0 || f.Percent > 100:
		return fmt.Errorf("percent: %d is not 1 to 100", f.Percent)
	case f.Percent%100 != 0 && !failsCalls:
		return fmt.Errorf("a disk cannot be partly %s: the nearest is the step without percent", f.Trouble)
	case f.Crashable && f.Trouble != cluster.DiskStalled:
		return fmt.Errorf("only a stalled disk is crashable: omit that field for one that is %s", f.Trouble)
	case f.swapsDisks() && f.Files != "":
		return fmt.Errorf("trouble: %s affects the whole disk; omit files", f.Trouble)
	case f.losesData():
		return f.Targets.checkForDiskLoss()
	}
	return f.Targets.Check()
}

// checkFilePattern rejects a pattern of file names that has a folder or a wildcard other than * and ?.
func checkFilePattern(files string) error {
	if strings.ContainsAny(files, `/[\`) {
		return fmt.Errorf("files %.40q is not a pattern of names such as '*.log', with only * and ? as wildcards", files)
	}
	return nil
}
