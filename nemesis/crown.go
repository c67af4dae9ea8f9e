package nemesis

import "time"

// Crown returns two steps that make the follower that step "hit" targeted the leader, because damage to a follower
// shows only then. The first of them waits for "after", and will be step number "next" of its schedule.
//
// Suppose that n2 is to lead. n3 and n4 are cut off, so that they miss the next entries, and n2 is needed to commit
// them. Then n1 and n5 are cut off in their place. All three that are left can campaign, but only n2 has the
// latest entries, so it must win (§5.4.1 of the Raft paper).
func Crown(hit, next int, after ...Event) Schedule {
	lag := Partition{Shape: Isolate, Targets: Targets{Spec: HalfOfFollowers.But(hit)}}
	elect := Partition{Shape: Isolate, Targets: Targets{Spec: All.But(hit, next)}, Replace: true}
	return Schedule{
		{After: after, For: CrownLag, EndsAfter: Events{Write, Write}, Fault: lag},
		{After: Events{OfStep(next, Expires)}, For: crownElection, Fault: elect},
	}
}

// CrownLag limits how long the other followers miss entries in [Crown], and crownElection is how long the leader is away.
const CrownLag, crownElection = 2 * time.Second, 2500 * time.Millisecond
