package runcheck

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/verdict/internal/liveness"
	"senkei/history"
	"senkei/nemesis"
)

// Crossed is a property that checks that the network partitions of a run really separated the nodes.
//
// Nodes that tell each other their real addresses may connect directly, and so bypass the links that Senkei
// cuts. Senkei's probes of those links cannot detect this. The history reveals it when a node returns a value
// that was written on the other side of the cut. Such a partition tested nothing, so the verdict is Unknown.
//
// For example, n2 is cut off from n1 and n3 at 3 s. At 4 s a client writes 7 to x on n1, and at 5 s a read of
// x on n2 returns 7.
type Crossed struct {
	Applied nemesis.Schedule // the faults as they were actually applied
	Nodes   []history.NodeID
	Object  history.Object // the data type of the keys; registers if empty
	// Repeated holds the start times of the operations that were sent to two nodes, perhaps one on each side.
	Repeated []time.Duration

	// These fields choose the advice.
	InContainers bool
	Helpers      []string // services of a compose file whose links are never cut
}

func (Crossed) Name() string { return "effective partitions" }

// partition is a network cut that was applied. reaches holds the pairs of nodes that are still connected,
// directly or through other nodes.
type partition struct {
	nemesis.Step
	reaches  map[cluster.Link]bool
	repeated map[time.Duration]bool // see Crossed.Repeated
}

// Scan looks for a read that returned a value written on the other side of a partition. If it finds one, the
// partition leaked and tested nothing, so the verdict is Unknown. Otherwise it is Valid.
func (c Crossed) Scan(keys iter.Seq2[string, []history.Op], _ []history.FaultInterval) checker.Verdict {
	repeated := map[time.Duration]bool{}
	for _, start := range c.Repeated {
		repeated[start] = true
	}

	var cuts []partition
	for _, step := range c.Applied {
		step.Fault = liveness.Rebind(step.Fault, c.Nodes)
		if d := step.Fault.Damage(); d.Whole && len(d.Links) > 0 {
			cuts = append(cuts, partition{step, reaches(c.Nodes, d.Links), repeated})
		}
	}
	v := checker.Verdict{Property: c.Name(), Status: checker.Valid}
	if len(cuts) == 0 {
		return v
	}
	for _, ops := range keys {
		for _, cut := range cuts {
			if write, read := cut.crossing(c.Object, ops); read != nil {
				v.Status, v.Summary = checker.Unknown, checker.SummaryUnknown
				v.Reason = fmt.Sprintf("the %s had no effect: %s at %s depends on %s at %s, on the other side. %s",
					cut.Fault, read.Subject(), formatTime(read.End), write.Subject(), formatTime(write.Start), c.advice())
				return v
			}
		}
	}
	return v
}

// advice says how the nodes may have bypassed a partition, and how to prevent that.
func (c Crossed) advice() string {
	switch {
	case len(c.Helpers) > 0:
		return fmt.Sprintf("The nodes may talk through %s, whose links Senkei does not cut; let them dial each other directly",
			strings.Join(c.Helpers, " or "))
	case c.InContainers:
		return "The nodes share a volume, or talk through a server outside the cluster; let them dial each other directly"
	default:
		return "The nodes use connections that Senkei cannot cut here; --runtime docker cuts all of them"
	}
}

// reaches works out which nodes can still reach each other when the given links are cut. The result contains
// Link{a, b} if node a can send to node b, either directly or through other nodes.
func reaches(nodes []history.NodeID, cut []cluster.Link) map[cluster.Link]bool {
	all := map[cluster.Link]bool{}
	for _, from := range nodes {
		known := []history.NodeID{from}
		for i := 0; i < len(known); i++ {
			for _, to := range nodes {
				if !slices.Contains(known, to) && !slices.Contains(cut, cluster.Link{From: known[i], To: to}) {
					known = append(known, to)
				}
			}
		}
		for _, to := range known {
			all[cluster.Link{From: from, To: to}] = true
		}
	}
	return all
}

// formatTime formats a time since the start of the run.
func formatTime(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }
