package hunt

import (
	"errors"
	"slices"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// This file lists the attacks of a hunt, and rules out those that cannot be played.

// listAttacks lists the attacks that are known before any run. t is a run on the main workload and the described
// cluster. It is a usage error if no attack can be played.
func (h *Hunt) listAttacks(t harness.Test) error {
	supported, err := h.supportedWorkloads()
	if err != nil {
		return err
	}

	h.isCrashStop = t.Crash == record.CrashStop
	if h.IsGoSim() {
		// The seeds choose the workloads and the sizes, so each scene is one attack.
		h.attacks = orderedAttacks(supported[:1], h.Setup.NodeCount, false, nil)
	} else {
		h.attacks = orderedAttacks(supported, h.Setup.NodeCount, h.isResizable(), h.ownKinds())
		h.addMaintenance(t)
		h.addAddressSwaps(t)
	}

	// Under crash-stop, every kill tests the promise.
	if main := h.attacks[0]; t.MajorityServes && !h.isCrashStop {
		h.attacks = append(h.attacks, &Attack{
			Name: scenes.Availability, Workload: main.Workload, Nodes: main.Nodes, Status: NotReached,
			stage: opening, object: main.object,
		})
	}

	// Drawing an attack's faults shows whether it is possible.
	for _, a := range h.attacks {
		t.Nodes = h.System.Nodes(a.Nodes)
		s, err := h.schedule(t, []*Attack{a}, 0)
		a.hitsDisks = slices.Contains(s.Needs(), cluster.CanCutPower)
		a.killsForGood = h.isCrashStop && slices.ContainsFunc(s, func(s nemesis.Step) bool { return nemesis.StopsForGood(s.Fault) })
		switch {
		case errors.Is(err, nemesis.ErrSkipped) || h.skips(a):
			a.becomeSkipped()
		case err != nil:
			a.becomeImpossible(err.Error())
		}
	}

	switch {
	case len(h.possibleAttacks()) > 0:
		return nil
	case len(h.Setup.Skip) > 0:
		return usage.Errorf("--skip leaves no attack that is possible here")
	}
	return usage.Errorf("no attack is possible here: %s. For a cluster that Senkei did not start, "+
		"add faults to its description", h.attacks[0].Reason)
}

// supportedWorkloads returns the workloads of the hunt. There is at least one, and the first is the main one.
func (h *Hunt) supportedWorkloads() ([]workloads.Workload, error) {
	if h.Setup.Workload != "" {
		w, err := usage.FindWorkload(h.Setup.Workload)
		return []workloads.Workload{w}, err
	}

	supported := h.System.SupportedWorkloads()
	if len(supported) == 0 {
		return nil, h.System.CheckSupports(workloads.All()[0])
	}
	return supported, nil
}

// isResizable reports whether the hunt may also try a single node.
func (h *Hunt) isResizable() bool { return !h.NodesGiven && h.System.IsResizable() }

// ownKinds returns the description's own kinds of fault. Scenes cannot use those, so the maintenance requests join them.
func (h *Hunt) ownKinds() (names []string) {
	if h.System.IsReference() {
		return nil
	}
	definitions := h.System.Description.FaultDefinitions()
	if len(definitions) == 0 {
		return nil
	}

	for _, d := range append(definitions, h.System.Description.MaintenanceDefinitions()...) {
		names = append(names, d.Name)
	}
	return names
}

// addMaintenance lists the scenes of each maintenance request, for the workload and the cluster of t.
func (h *Hunt) addMaintenance(t harness.Test) {
	if h.System.IsReference() {
		return
	}

	for _, d := range h.System.Description.MaintenanceDefinitions() {
		profile := nemesis.Profile{Nodes: t.Nodes, Roles: t.Roles, Kinds: nemesis.Kinds().With(d)}
		for _, name := range scenes.OfMaintenance(profile) {
			h.attacks = append(h.attacks, &Attack{
				Name: name, Workload: t.Workload, Nodes: h.Setup.NodeCount, Status: NotReached,
				stage: maintenance, object: h.attacks[0].object, request: d.Name,
			})
		}
	}
}

// addAddressSwaps lists the scenes in which the nodes of a compose file swap their addresses, for the workload and the
// cluster of t.
func (h *Hunt) addAddressSwaps(t harness.Test) {
	if h.System.Layout == nil {
		return
	}

	add := func(name string, s stage) {
		h.attacks = append(h.attacks, &Attack{
			Name: name, Workload: t.Workload, Nodes: h.Setup.NodeCount, Status: NotReached,
			stage: s, object: h.attacks[0].object, swapsAddresses: true,
		})
	}
	add("swap-all-addresses", opening)
	if len(h.System.Layout.MovableNodes()) == len(t.Nodes) { // any node may lead
		add("swap-leader-address", protocolScenes)
	}
}

// skips reports whether the user has left out a crash point, or one of the description's own faults. For the other
// attacks, package scenes tells.
func (h *Hunt) skips(a *Attack) bool {
	skip := h.Setup.Skip
	if a.crash == nil {
		return slices.Contains(skip, a.kind)
	}

	isCovered := func(s nemesis.Step) bool { return skip.Covers(s.Fault) }
	return skip.CoversScene(a.Name) || slices.ContainsFunc(a.appendCrashScene(nil, 0), isCovered)
}

// possibleAttacks returns a new slice with the attacks that have not been ruled out.
func (h *Hunt) possibleAttacks() []*Attack {
	return slices.DeleteFunc(slices.Clone(h.attacks), (*Attack).isRuledOut)
}

// ruleOut marks the attacks that match as impossible, unless they have been played.
func (h *Hunt) ruleOut(matches func(*Attack) bool, reason string) {
	h.Progress("some attacks are impossible: " + reason)
	for _, a := range h.possibleAttacks() {
		if matches(a) && !a.wasPlayed() {
			a.becomeImpossible(reason)
		}
	}
}

const unusedDisksReason = "the nodes write nothing to their data folder"

// hasUnusedDisks reports whether the recorded run t showed that no fault of a disk can affect the store.
func hasUnusedDisks(t record.Record) bool { return len(t.DisksUnused) > 0 && len(t.DiskCalls) == 0 }
