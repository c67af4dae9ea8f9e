package signature

import (
	"cmp"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster/diskloss"
	"senkei/history"
)

// This file derives signatures from the failures of nodes.
//
// A store often dies in one function for many reasons, because that is where it opens its files. So the signature also
// says what the node had been through. Otherwise a user who lists "panics after a power cut" as known would not hear
// of "panics after any kill".

// NodeFailure is the first time that one node failed in one way.
type NodeFailure struct {
	Failure                // without a fault and a detail
	Node    history.NodeID // empty if it is not known
	Line    string         // the start of the node's log line, if there is one
	At      time.Duration  // the time of that line, or 0 if it is not known
}

// renamesMax bounds the lost renames that a signature names.
const renamesMax = 3

// WithNodeFailures appends the failures of nodes to those of the history. cuts holds the run's power cuts by time.
//
// If several nodes fail alike, that is one failure. It is signed as that of the node with the mildest crash, which
// shows best how little the failure needs.
func (r Run) WithNodeFailures(ofHistory Failures, ofNodes []NodeFailure, cuts []diskloss.Cut) Failures {
	var all Failures
	hasFailed := map[history.NodeID]bool{}
	for _, n := range ofNodes {
		f := n.Failure
		f.Signature = r.withCause(n, cuts)

		// One cause often shows twice: a node logs a forbidden line and then panics, or a crash loses writes and
		// leaves a node unable to start.
		sharesCrash := func(loss Failure) bool {
			return f.Signature.Fault.rank() > NoCrash.rank() && loss.Signature.Fault == f.Signature.Fault
		}
		f.Secondary = f.Secondary || hasFailed[n.Node] || slices.ContainsFunc(ofHistory, sharesCrash)
		hasFailed[n.Node] = hasFailed[n.Node] || f.Signature.IsViolation()

		i := slices.IndexFunc(all, func(other Failure) bool { return other.Signature.SameSymptom(f.Signature) })
		if i < 0 {
			all = append(all, f)
			continue
		}

		f.Secondary = f.Secondary && all[i].Secondary
		if f.Signature.Fault.rank() < all[i].Signature.Fault.rank() {
			all[i] = f
		}
		all[i].Secondary = f.Secondary
	}
	return ofHistory.With(all...)
}

// withCause returns the signature of n with the harshest crash before it, and with the renames that it undid.
func (r Run) withCause(n NodeFailure, cuts []diskloss.Cut) Signature {
	before := period{0, cmp.Or(n.At, math.MaxInt64)}

	// The crashes of other nodes count only if this one had none. It may then have died of what a peer forgot.
	crashes := r.crashesIn(before)
	isOfOthers := func(c Crash) bool { return !slices.Contains(c.Nodes, n.Node) }
	if own := slices.DeleteFunc(slices.Clone(crashes), isOfOthers); len(own) > 0 {
		crashes = own
	}

	// The node came back from all power cuts but the last, so the last one tells which kind it takes.
	var lastCut time.Duration
	for _, c := range crashes {
		if c.Fault.isPowerCut() {
			lastCut = max(lastCut, c.From)
		}
	}
	r.Crashes = slices.DeleteFunc(crashes, func(c Crash) bool { return c.Fault.isPowerCut() && c.From < lastCut })

	s := n.Signature
	s.Fault = r.harshestCrash(before)
	if !s.Fault.isPowerCut() {
		return s
	}
	for _, cut := range cuts {
		if cut.Node == n.Node && cut.At >= lastCut && cut.At <= before.to {
			s.Detail = describeLostRenames(cut, n.Line)
		}
	}
	return s
}

// describeLostRenames returns a clause such as "which undid the rename to snap/db", or "" if cut undid none. If the
// node's last line names some of the files, the others are left out.
func describeLostRenames(cut diskloss.Cut, line string) string {
	var all, named []string
	for _, l := range cut.Losses {
		// A new file that was renamed is lost as a whole, if its first name was not durable either.
		if l.Kind != diskloss.Rename && (l.Kind != diskloss.Creation || l.OldPath == "") {
			continue
		}

		name := Normalize(l.Path, []history.NodeID{cut.Node})
		all = append(all, name)
		if strings.Contains(line, path.Base(l.Path)) {
			named = append(named, name)
		}
	}
	if len(named) > 0 {
		all = named
	}
	if len(all) == 0 {
		return ""
	}

	slices.Sort(all)
	all = slices.Compact(all)
	return "which undid the rename to " + strings.Join(all[:min(len(all), renamesMax)], " and ")
}
