package hunt

import (
	"slices"
	"time"

	"senkei/internal/run/tally"
)

// This file handles the clusters that the user did not describe: those of a single node, and those on Senkei's disks.
// Until such a variant has served once, its failure to start is no bug.

// singleNodeStartMargin is added to three times [liveHunt.startTime], to give the time in which a single node must serve
// if the description has several.
const singleNodeStartMargin = 5 * time.Second

// variant is the kind of cluster that a run gets.
type variant struct {
	nodes int
	disks bool // Senkei's
}

// standing is what the hunt knows about a run's variant when the run begins.
type standing uint8

const (
	// onTrial means that the user did not describe the variant, and that it has not served yet.
	onTrial standing = iota
	// trusted means that the variant is the described cluster, or has served before. So it must start.
	trusted
)

// variantFor returns the cluster on which to play attacks.
func (h *liveHunt) variantFor(attacks []*Attack) variant {
	// Our disks may be the reason why an attack was undecided, so its retry goes without them unless it needs them.
	isRetry := attacks[0].Status == Undecided
	needsDisks := slices.ContainsFunc(attacks, (*Attack).needsDisks)
	return variant{nodes: attacks[0].Nodes, disks: needsDisks || (h.watchesDisks && !isRetry)}
}

func (h *liveHunt) standingOf(v variant) standing {
	isDescribed := v.nodes == h.Setup.NodeCount && !v.disks

	// A cluster that serves on our disks also serves without them.
	proves := func(r *run) bool { return r.hasServed() && r.variant.nodes == v.nodes && (r.variant.disks || !v.disks) }
	if isDescribed || slices.ContainsFunc(h.runs, proves) {
		return trusted
	}
	return onTrial
}

// startLimit returns how long the cluster of r gets to serve, or 0 for no limit. A single node may wait for its peers
// for ever.
func (h *liveHunt) startLimit(r *run) time.Duration {
	if r.standing == onTrial && r.variant.nodes != h.Setup.NodeCount {
		return 3*h.startTime() + singleNodeStartMargin
	}
	return 0
}

// ruleOutVariant marks the attacks as impossible that need a variant which did not serve, for the given cause.
func (h *liveHunt) ruleOutVariant(v variant, cause string) {
	if v.nodes == h.Setup.NodeCount {
		h.giveUpDisks("on Senkei's disks: " + cause)
		return
	}

	h.ruleOut(func(a *Attack) bool { return a.Nodes == v.nodes }, "with a single node: "+cause)
	text := "A single node was not tested, because the store did not serve on one: " + cause
	h.tally.AddWarning(tally.Warning{Topic: "single node", Text: text})
}

// giveUpDisks goes on without Senkei's disks. [Hunt.warnOfImpossibleFamilies] tells the user.
func (h *liveHunt) giveUpDisks(reason string) {
	h.watchesDisks = false
	h.ruleOut((*Attack).needsDisks, reason)
}
