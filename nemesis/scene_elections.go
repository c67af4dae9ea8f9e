package nemesis

import (
	"slices"
	"time"
)

// This file holds the steps of the scenes that lead a cluster into the situations that Raft has rules for. Their faults
// last until the store has reacted, so they are short for a store that elects quickly, and long enough for a slow one.
// The examples have five nodes, of which n1 leads. Sections are those of the Raft paper.

// usualTakeoverLimit is how long a fault waits for the other nodes to replace its targets, unless the run is short or
// the store is known to be slow.
const usualTakeoverLimit = 15 * time.Second

// someWrites is long enough for each client to have sent a request, however slowly the clients are paced.
var someWrites = append(slices.Repeat(Events{Write}, 8), "300ms")

func isolate(t Targets) Fault { return Partition{Shape: Isolate, Targets: t} }

// isolateInstead isolates t in place of the partition in force.
func isolateInstead(t Targets) Fault { return Partition{Shape: Isolate, Targets: t, Replace: true} }

func cutOneWay(t Targets, d Direction) Fault {
	return Partition{Shape: OneWay, Direction: d, Targets: t}
}

// untilTakeover makes the step's fault last until the [Takeover] and the further events. If there can be no takeover, the
// fault lasts as long as one usually takes.
func (d *Draws) untilTakeover(s Step, further ...Event) Step {
	usual := d.drawFailoverHold()
	s.For = max(usual, d.takeoverLimit)
	switch {
	case d.seesFollowers:
		s.EndsAfter = append(Events{Takeover}, further...)
	case s.For > usual:
		// A write on the other nodes may be the only sign of the takeover. It comes at once if the store has no leader,
		// or if its clients find their own way to the old one, and the fault must not end before it has had any effect.
		s.EndsAfter = append(Events{Event(usual.String()), Takeover}, further...)
	}
	return s
}

// takeoverLimit returns the value for Draws.takeoverLimit. It is at most a quarter of the run.
func (p Profile) takeoverLimit() time.Duration {
	if len(p.view().voters()) < 3 {
		return 0
	}

	limit := max(usualTakeoverLimit, 3*p.Hold)
	if p.Duration > 0 {
		limit = min(limit, p.Duration/4)
	}

	// A store that promises no takeover may need its primary, so the wait ends well within its time to recover.
	if p.Recover > 0 && !p.MajorityServes {
		limit = min(limit, 2*p.Recover/3)
	}
	return limit.Truncate(planRounding)
}

// rejoined returns the event after which all nodes follow the leader. That is only a guess if they do not tell.
func (d *Draws) rejoined() Event {
	if !d.seesFollowers {
		return d.drawDelay(0, 300)
	}
	return Rejoined
}

// readFromIsolatedLeader keeps reading from a leader while it loses its majority (§8).
func readFromIsolatedLeader(d *Draws, startDelay Event, _ int) Schedule {
	isolation := Step{After: Events{startDelay, Write, quiesce}, Load: ReadsOnly, Fault: isolate(leader)}
	return Schedule{d.untilTakeover(isolation, "2s")} // its clients must first give up their earlier reads
}

// readFromPausedLeader reads from a leader that cannot know that it has been replaced (§8).
func readFromPausedLeader(d *Draws, startDelay Event, firstStep int) Schedule {
	return d.pauseLeader(Events{startDelay, d.rejoined(), Write, quiesce}, firstStep, "500ms")
}

// readFromBusyLeader is a shorter [readFromPausedLeader], whose pause hits the leader in the middle of its work.
//
// A leader with a lease steps down as soon as it wakes and looks at its timer. It serves a stale read only if the read
// comes first, or an old acknowledgement that renews the lease. That race takes several tries.
func readFromBusyLeader(d *Draws, startDelay Event, firstStep int) Schedule {
	s := d.pauseLeader(Events{startDelay, d.rejoined(), Write, "200ms"}, firstStep, "100ms")

	// Acknowledgements are on their way only if the clients go on until the leader is frozen. The isolation that follows
	// brings the late reads.
	if isIsolated := len(s) > 1; isIsolated {
		s[0].Load = ""
	}
	return s
}

// pauseLeader pauses the leader after the given events, until its successor has accepted some writes. The old leader stays
// cut off for a while after it wakes, so that no message can warn it.
func (d *Draws) pauseLeader(after Events, firstStep int, cutOffFor Event) Schedule {
	pause := d.untilTakeover(Step{After: after, Load: LateReads, Fault: Pause{leader}}, someWrites...)
	if !d.canHave("partition") {
		return Schedule{pause}
	}

	isolation := Step{
		After: Events{OfStep(firstStep, Holds)}, Load: LateReads, Fault: isolate(Targets{Spec: SameAs(firstStep)}),
		For: pause.For + time.Second, EndsAfter: Events{OfStep(firstStep, Over), cutOffFor},
	}
	return Schedule{pause, isolation}
}

// strandLeader lets nodes campaign whose logs are longer than the others', but of an older term (§5.4.1).
//
//  1. n1 and n2 are cut off. They append many entries, and must commit none.
//  2. The others elect n3, which commits a single write.
//  3. n3 is cut off in their place. No election can succeed without n1 or n2, yet neither may win.
//  4. The winner must overwrite their entries (§5.3).
//
// It would not do to kill n3 without cutting it off. Its kernel would still deliver the entries that it had sent.
func strandLeader(d *Draws, startDelay Event, firstStep int) Schedule {
	const repair Event = "400ms" // for the second of n1 and n2, which the winner did not need
	return Schedule{
		d.untilTakeover(Step{
			After: Events{startDelay, d.rejoined(), Write, "100ms"}, Load: StrandedWrites,
			Fault: isolate(Targets{Spec: LeaderInMinority}),
		}),
		d.untilTakeover(Step{
			After: Events{OfStep(firstStep, Expires)}, Load: StrandedWrites, Fault: isolateInstead(leader),
		}, repair),
	}
}

// killAfterStranding is [strandLeader], but the second leader also dies.
func killAfterStranding(d *Draws, startDelay Event, firstStep int) Schedule {
	return append(strandLeader(d, startDelay, firstStep), Step{
		After: Events{OfStep(firstStep+1, Begins)}, For: d.drawShortHold(), Fault: Kill{leader},
	})
}

// restartAfterConflict goes on from [strandLeader]. It kills all nodes while the new log is still shorter than the
// overwritten one, so that any remains of that one are read back from the disks.
func restartAfterConflict(d *Draws, startDelay Event, firstStep int) Schedule {
	s := strandLeader(d, startDelay, firstStep)
	return append(s, Step{After: Events{OfStep(firstStep+1, Expires)}, For: d.drawShortHold(), Fault: Kill{everyNode}})
}

// deposeLeaders changes the leader three times in the middle of the clients' requests, which are still open when the
// old leader learns of the new one.
//
// A leader that is not heard is left with entries that nobody else has. One that does not hear is left in doubt about
// entries that its successor commits.
func deposeLeaders(d *Draws, startDelay Event, firstStep int) Schedule {
	unheard := d.untilTakeover(Step{After: Events{startDelay, d.rejoined(), Write}, Fault: cutOneWay(leader, Out)})

	// The followers still get heartbeats, so there is a takeover only if the leader steps down by itself.
	deaf := d.untilTakeover(Step{After: Events{OfStep(firstStep, Over), d.rejoined(), Write}, Fault: cutOneWay(leader, In)})
	deaf.For = d.drawFailoverHold()

	outnumbered := d.untilTakeover(Step{
		After: Events{OfStep(firstStep+1, Over), d.rejoined(), Write}, Fault: isolate(Targets{Spec: LeaderInMinority}),
	})
	return Schedule{unheard, deaf, outnumbered}
}

// electOverSlowLinks holds three elections while all messages are late. Several nodes then campaign before they hear of
// each other (§5.2).
//
// The first two leaders are no longer heard, but still get the acknowledgements that were on their way. So they commit
// entries without telling anybody, and their successors are asked to read before they have found that out (§8). The
// second successor needs longest for that, because its majority includes a follower that has been held back.
func electOverSlowLinks(d *Draws, startDelay Event, firstStep int) Schedule {
	delay := Delay{Route: Route{Targets: everyNode}, Delay: d.Milliseconds(50, 70), Jitter: d.Milliseconds(10, 30)}
	s := Schedule{{After: Events{startDelay, d.rejoined()}, Fault: delay}}

	previous := OfStep(firstStep, Holds)
	if d.canHave("partition") && len(d.candidates) >= 3 {
		unheard := Partition{Shape: OneWay, Direction: Out, Targets: leader, Replace: true}
		heldBack := Targets{Spec: countedSpec(maxMinority(len(d.candidates)), countedFollowers)}
		s = append(s,
			d.untilTakeover(Step{After: Events{previous, Write, quiesce}, Load: StrandedWrites, Fault: unheard}),
			Step{
				After: Events{OfStep(firstStep+1, Over), d.rejoined()}, Load: Burst, Fault: isolate(heldBack),
				For: crownLag, EndsAfter: Events{Write},
			},
			d.untilTakeover(Step{After: Events{OfStep(firstStep+2, Expires)}, Load: StrandedWrites, Fault: unheard}),
		)
		previous = OfStep(firstStep+3, Over)
	}
	s = append(s, d.untilTakeover(Step{After: Events{previous, Write}, Fault: Kill{leader}}))

	s[0].For = max(d.takeoverLimit, 3*d.drawFailoverHold())
	s[0].EndsAfter = Events{OfStep(firstStep+len(s)-1, Ends)}
	return s
}

// catchUpFromSnapshot keeps a follower down until the leader has discarded the entries that it lacks (§7).
func catchUpFromSnapshot(d *Draws, startDelay Event, firstStep int) Schedule {
	absence := Step{For: d.drawFailoverHold(), Fault: Kill{follower}}
	if d.seesFollowers {
		absence.EndsAfter = Events{Compacted}
	}
	return d.interruptCatchUp(absence, startDelay, firstStep)
}

// catchUpFromLog pauses a follower, which then finds a backlog of entries (§5.3).
func catchUpFromLog(d *Draws, startDelay Event, firstStep int) Schedule {
	return d.interruptCatchUp(Step{For: d.drawLongHold(), Fault: Pause{follower}}, startDelay, firstStep)
}

// interruptCatchUp takes a follower away during a burst, does so again while it catches up, and then makes it lead.
func (d *Draws) interruptCatchUp(absence Step, startDelay Event, firstStep int) Schedule {
	again := withTargets(absence.Fault, Targets{Spec: SameAs(firstStep)})
	absence.After, absence.Load = Events{startDelay, d.rejoined()}, Burst

	// Over a fast link, the follower would have caught up long before the second fault could take effect.
	var s Schedule
	if d.canHave("delay") {
		s = append(s, Step{
			After: absence.After, For: absence.For + usualTakeoverLimit,
			EndsAfter: Events{OfStep(firstStep+2, Over), d.rejoined(), "700ms"},
			Fault:     Delay{Route: Route{Targets: follower, Direction: In}, Delay: d.Milliseconds(300, 400)},
		})
		absence.After, absence.Fault = Events{OfStep(firstStep, Begins)}, again
	}

	away := firstStep + len(s)
	s = append(s, absence, Step{
		After: Events{OfStep(away, Over), d.rejoined(), "100ms", d.rejoined()}, For: d.drawShortHold(), Fault: again,
	})
	return append(s, d.crown(away, away+2, OfStep(away+1, Over), d.rejoined())...)
}

// Crown returns two steps that make the follower that step "hit" targeted the leader, because damage to a follower
// shows only then. The first of them waits for "after", and will be step number "next" of its schedule.
//
// Suppose that n2 is to lead. n3 and n4 are cut off, so that they miss the next entries, and n2 is needed to commit
// them. Then n1 and n5 are cut off in their place. All three that are left can campaign, but only n2 has the
// latest entries, so it must win (§5.4.1).
func Crown(hit, next int, after ...Event) Schedule {
	return Schedule{
		{After: after, For: crownLag, EndsAfter: Events{Write, Write}, Fault: isolate(Targets{Spec: half.but(hit)})},
		{After: Events{OfStep(next, Expires)}, For: crownElection, Fault: isolateInstead(Targets{Spec: All.but(hit, next)})},
	}
}

// crownLag limits how long the other followers miss entries in [Crown], and crownElection is how long the leader is away.
const crownLag, crownElection = 2 * time.Second, 2500 * time.Millisecond

// crown is [Crown] with an election that takes as long as the store needs.
func (d *Draws) crown(hit, next int, after ...Event) Schedule {
	s := Crown(hit, next, after...)
	s[1] = d.untilTakeover(s[1])
	if len(d.candidates)%2 == 1 {
		s[0].For = d.drawFailoverHold()
	} else {
		// Half of an even cluster commits nothing, so no write shows that the follower has caught up.
		s[0].After = append(s[0].After, Event(crownLag.String()))
	}

	// The followers that are cut off keep their clients' requests until those time out.
	s[0].Load, s[0].EndsAfter = Burst, append(s[0].EndsAfter, "400ms")
	return s
}
