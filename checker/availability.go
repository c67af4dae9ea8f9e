package checker

import "time"

// The types in this file only carry results. Package liveness computes them. Their JSON names are stored in
// result.json, and must not change (see docs/compatibility.md).

// Availability describes how well a store served its clients during faults. It judges the store by the updates
// that it acknowledged. Reads say little about availability, because any node may answer one.
type Availability struct {
	// Sentences is a human-readable summary.
	Sentences []string `json:"sentences"`
	// Caveats lists those Sentences that weaken a run without a violation.
	Caveats []string `json:"caveats,omitempty"`
	// The Healthy field says how well the store served updates while it had a quorum: a majority of the nodes
	// were free of faults and connected to each other.
	Healthy Service `json:"healthy"`
	// The Lost field says how well the store served updates while it had no quorum: no node was connected to
	// a majority.
	Lost Service `json:"lost"`
	// Hits summarizes the injected faults, grouped by the kind of fault and by the role of the targeted nodes.
	// Unlike the other fields, it counts reads as well as updates.
	Hits []Hit `json:"hits"`
	// Recoveries is in chronological order.
	Recoveries []Recovery `json:"recoveries"`
	// Outages is in chronological order.
	Outages []Outage `json:"outages,omitempty"`
}

// Service holds the availability figures for one part of a run: how many updates the clients requested, how
// many of them the store acknowledged, and the longest gap between acknowledgements.
type Service struct {
	Time         time.Duration `json:"time"`  // in nanoseconds, like all durations here
	Asked        int           `json:"asked"` // updates requested, except refused compare-and-sets
	Acknowledged int           `json:"acknowledged"`
	// The longest gap without an acknowledgement. Silence is its length, and Since is the time at which
	// it began.
	Silence time.Duration `json:"silence"`
	Since   time.Duration `json:"since"`
}

// A Hit summarizes the faults of one kind that struck nodes in one role, such as all partitions of the
// leader.
type Hit struct {
	Kind string `json:"kind"`
	// Role says which nodes were hit: "leader", "followers", "majority", "all", or a supporting group such as
	// "etcd nodes". It is empty if it would be "leader" or "followers", but the leader was not known.
	Role       string `json:"role,omitempty"`
	Times      int    `json:"times"`
	Operations int    `json:"operations"` // operations open during each fault, summed; includes reads
}

// Recovery measures how long updates stalled after a fault was injected or healed.
type Recovery struct {
	Kind   string        `json:"kind"` // the kind of fault
	Text   string        `json:"text"`
	Healed bool          `json:"healed,omitempty"` // true after a healing, false after an injection
	At     time.Duration `json:"at"`               // when the injection or healing began
	// Took is the longest time for which the store acknowledged no update, between At and the store's recovery.
	//
	// The store has recovered once it acknowledges a new update: one that was sent after the fault was
	// confirmed to be in effect, or after the healing began. An older update does not show a recovery, because
	// it may have slipped through before the fault took hold.
	Took time.Duration `json:"took"`
	// Impaired is set unless a majority of the nodes stayed connected and free of faults until the store had
	// recovered. The delay then need not be the store's fault.
	Impaired bool `json:"impaired,omitempty"`
	// Unfinished is set if the store had not recovered when the clients stopped. Took is then a lower bound.
	Unfinished bool `json:"unfinished,omitempty"`
}

// An Outage is a period of at least a second in which clients asked in vain, and the store acknowledged no update.
type Outage struct {
	At   time.Duration `json:"at"` // the last acknowledgement before it, or 0
	Took time.Duration `json:"took"`
	// Faults describes the faults that overlap the outage. If there are none, it describes those that ended just
	// before it, and Healed is then set.
	Faults []string `json:"faults,omitempty"`
	Healed bool     `json:"healed,omitempty"`
	// Unfinished is set if the outage lasted until the clients stopped.
	Unfinished bool `json:"unfinished,omitempty"`
}

// Visit calls v.Availability.
func (a *Availability) Visit(v EvidenceVisitor) { v.Availability(a) }
