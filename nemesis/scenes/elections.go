package scenes

import (
	"slices"
	"time"

	"senkei/nemesis"
)

// This file holds the steps of the scenes that lead a cluster into the situations that Raft has rules for. Their faults
// last until the store has reacted, so they are short for a store that elects quickly, and long enough for a slow one.
// The examples have five nodes, of which n1 leads. Sections are those of the Raft paper.

// usualTakeoverLimit is how long a fault waits for the other nodes to replace its targets, unless the run is short or
// the store is known to be slow.
const usualTakeoverLimit = 15 * time.Second

// someWrites is long enough for each client to have sent a request, however slowly the clients are paced.
var someWrites = append(slices.Repeat(nemesis.Events{nemesis.Write}, 8), "300ms")

// untilTakeover makes the step's fault last until the [nemesis.Takeover] and the further events. If there can be no
// takeover, the fault lasts as long as one usually takes.
func (d *draws) untilTakeover(s nemesis.Step, further ...nemesis.Event) nemesis.Step {
	usual := d.drawFailoverHold()
	s.For = max(usual, d.takeoverLimit)
	switch {
	case d.seesFollowers:
		s.EndsAfter = append(nemesis.Events{nemesis.Takeover}, further...)
	case s.For > usual:
		// A write on the other nodes may be the only sign of the takeover. It comes at once if the store has no leader,
		// or if its clients find their own way to the old one, and the fault must not end before it has had any effect.
		s.EndsAfter = append(nemesis.Events{nemesis.Event(usual.String()), nemesis.Takeover}, further...)
	}
	return s
}

// takeoverLimit returns the value for draws.takeoverLimit. It is at most a quarter of the run.
func takeoverLimit(p nemesis.Profile) time.Duration {
	if len(p.View().Voters()) < 3 {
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
	return limit.Truncate(nemesis.TimePrecision)
}

// rejoined returns the event after which all nodes follow the leader. That is only a guess if they do not tell.
func (d *draws) rejoined() nemesis.Event {
	if !d.seesFollowers {
		return d.drawDelay(0, 300)
	}
	return nemesis.Rejoined
}

// readFromIsolatedLeader keeps reading from a leader while it loses its majority (§8).
func readFromIsolatedLeader(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
	isolation := nemesis.Step{
		After: nemesis.Events{startDelay, nemesis.Write, quiesce}, Load: nemesis.ReadsOnly, Fault: isolate(leader),
	}
	return nemesis.Schedule{d.untilTakeover(isolation, "2s")} // its clients must first give up their earlier reads
}

// readFromPausedLeader reads from a leader that cannot know that it has been replaced (§8).
func readFromPausedLeader(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	return d.pauseLeader(nemesis.Events{startDelay, d.rejoined(), nemesis.Write, quiesce}, firstStep, "500ms")
}

// readFromBusyLeader is a shorter [readFromPausedLeader], whose pause hits the leader in the middle of its work.
//
// A leader with a lease steps down as soon as it wakes and looks at its timer. It serves a stale read only if the read
// comes first, or an old acknowledgement that renews the lease. That race takes several tries.
func readFromBusyLeader(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	s := d.pauseLeader(nemesis.Events{startDelay, d.rejoined(), nemesis.Write, "200ms"}, firstStep, "100ms")

	// Acknowledgements are on their way only if the clients go on until the leader is frozen. The isolation that follows
	// brings the late reads.
	if isIsolated := len(s) > 1; isIsolated {
		s[0].Load = ""
	}
	return s
}

// pauseLeader pauses the leader after the given events, until its successor has accepted some writes. The old leader stays
// cut off for a while after it wakes, so that no message can warn it.
func (d *draws) pauseLeader(after nemesis.Events, firstStep int, cutOffFor nemesis.Event) nemesis.Schedule {
	pause := d.untilTakeover(nemesis.Step{
		After: after, Load: nemesis.LateReads, Fault: nemesis.Pause{Targets: leader},
	}, someWrites...)
	if !d.canHave("partition") {
		return nemesis.Schedule{pause}
	}

	isolation := nemesis.Step{
		After: nemesis.Events{stepHolds(firstStep)}, Load: nemesis.LateReads, Fault: isolate(targetsOfStep(firstStep)),
		For: pause.For + time.Second, EndsAfter: nemesis.Events{stepIsOver(firstStep), cutOffFor},
	}
	return nemesis.Schedule{pause, isolation}
}

// strandLeader lets nodes campaign whose logs are longer than the others', but of an older term (§5.4.1).
//
//  1. n1 and n2 are cut off. They append many entries, and must commit none.
//  2. The others elect n3, which commits a single write.
//  3. n3 is cut off in their place. No election can succeed without n1 or n2, yet neither may win.
//  4. The winner must overwrite their entries (§5.3).
//
// It would not do to kill n3 without cutting it off. Its kernel would still deliver the entries that it had sent.
func strandLeader(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	const repair nemesis.Event = "400ms" // for the second of n1 and n2, which the winner did not need
	return nemesis.Schedule{
		d.untilTakeover(nemesis.Step{
			After: nemesis.Events{startDelay, d.rejoined(), nemesis.Write, "100ms"}, Load: nemesis.StrandedWrites,
			Fault: isolate(nemesis.Targets{Spec: nemesis.LeaderInMinority}),
		}),
		d.untilTakeover(nemesis.Step{
			After: nemesis.Events{stepExpires(firstStep)}, Load: nemesis.StrandedWrites, Fault: isolateInstead(leader),
		}, repair),
	}
}

// killAfterStranding is [strandLeader], but the second leader also dies.
func killAfterStranding(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	return append(strandLeader(d, startDelay, firstStep), nemesis.Step{
		After: nemesis.Events{stepBegins(firstStep + 1)}, For: d.drawShortHold(), Fault: kill(leader),
	})
}

// restartAfterConflict goes on from [strandLeader]. It kills all nodes while the new log is still shorter than the
// overwritten one, so that any remains of that one are read back from the disks.
func restartAfterConflict(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	s := strandLeader(d, startDelay, firstStep)
	return append(s, nemesis.Step{
		After: nemesis.Events{stepExpires(firstStep + 1)}, For: d.drawShortHold(), Fault: kill(everyNode),
	})
}

// deposeLeaders changes the leader three times in the middle of the clients' requests, which are still open when the
// old leader learns of the new one.
//
// A leader that is not heard is left with entries that nobody else has. One that does not hear is left in doubt about
// entries that its successor commits.
func deposeLeaders(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	unheard := d.untilTakeover(nemesis.Step{
		After: nemesis.Events{startDelay, d.rejoined(), nemesis.Write}, Fault: cutOneWay(leader, nemesis.Out),
	})

	// The followers still get heartbeats, so there is a takeover only if the leader steps down by itself.
	deaf := d.untilTakeover(nemesis.Step{
		After: nemesis.Events{stepIsOver(firstStep), d.rejoined(), nemesis.Write}, Fault: cutOneWay(leader, nemesis.In),
	})
	deaf.For = d.drawFailoverHold()

	outnumbered := d.untilTakeover(nemesis.Step{
		After: nemesis.Events{stepIsOver(firstStep + 1), d.rejoined(), nemesis.Write},
		Fault: isolate(nemesis.Targets{Spec: nemesis.LeaderInMinority}),
	})
	return nemesis.Schedule{unheard, deaf, outnumbered}
}

// electOverSlowLinks holds three elections while all messages are late. Several nodes then campaign before they hear of
// each other (§5.2).
//
// The first two leaders are no longer heard, but still get the acknowledgements that were on their way. So they commit
// entries without telling anybody, and their successors are asked to read before they have found that out (§8). The
// second successor needs longest for that, because its majority includes a follower that has been held back.
func electOverSlowLinks(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	delay := nemesis.Delay{Route: nemesis.Route{Targets: everyNode}, Delay: d.Milliseconds(50, 70), Jitter: d.Milliseconds(10, 30)}
	s := nemesis.Schedule{{After: nemesis.Events{startDelay, d.rejoined()}, Fault: delay}}

	previous := stepHolds(firstStep)
	if d.canHave("partition") && len(d.candidates) >= 3 {
		unheard := nemesis.Partition{Shape: nemesis.OneWay, Direction: nemesis.Out, Targets: leader, Replace: true}
		heldBack := nemesis.Targets{Spec: nemesis.CountedSpec(nemesis.MaxMinority(len(d.candidates)), nemesis.CountedFollowers)}
		s = append(s,
			d.untilTakeover(nemesis.Step{
				After: nemesis.Events{previous, nemesis.Write, quiesce}, Load: nemesis.StrandedWrites, Fault: unheard,
			}),
			nemesis.Step{
				After: nemesis.Events{stepIsOver(firstStep + 1), d.rejoined()}, Load: nemesis.Burst, Fault: isolate(heldBack),
				For: nemesis.CrownLag, EndsAfter: nemesis.Events{nemesis.Write},
			},
			d.untilTakeover(nemesis.Step{
				After: nemesis.Events{stepExpires(firstStep + 2)}, Load: nemesis.StrandedWrites, Fault: unheard,
			}),
		)
		previous = stepIsOver(firstStep + 3)
	}
	s = append(s, d.untilTakeover(nemesis.Step{After: nemesis.Events{previous, nemesis.Write}, Fault: kill(leader)}))

	s[0].For = max(d.takeoverLimit, 3*d.drawFailoverHold())
	s[0].EndsAfter = nemesis.Events{stepEnds(firstStep + len(s) - 1)}
	return s
}

// catchUpFromSnapshot keeps a follower down until the leader has discarded the entries that it lacks (§7).
func catchUpFromSnapshot(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	absence := nemesis.Step{For: d.drawFailoverHold(), Fault: kill(follower)}
	if d.seesFollowers {
		absence.EndsAfter = nemesis.Events{nemesis.Compacted}
	}
	return d.interruptCatchUp(absence, startDelay, firstStep)
}

// catchUpFromLog pauses a follower, which then finds a backlog of entries (§5.3).
func catchUpFromLog(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	return d.interruptCatchUp(nemesis.Step{
		For: d.drawLongHold(), Fault: nemesis.Pause{Targets: follower},
	}, startDelay, firstStep)
}

// interruptCatchUp takes a follower away during a burst, does so again while it catches up, and then makes it lead.
func (d *draws) interruptCatchUp(absence nemesis.Step, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	again := nemesis.WithTargets(absence.Fault, targetsOfStep(firstStep))
	absence.After, absence.Load = nemesis.Events{startDelay, d.rejoined()}, nemesis.Burst

	// Over a fast link, the follower would have caught up long before the second fault could take effect.
	var s nemesis.Schedule
	if d.canHave("delay") {
		s = append(s, nemesis.Step{
			After: absence.After, For: absence.For + usualTakeoverLimit,
			EndsAfter: nemesis.Events{stepIsOver(firstStep + 2), d.rejoined(), "700ms"},
			Fault:     nemesis.Delay{Route: nemesis.Route{Targets: follower, Direction: nemesis.In}, Delay: d.Milliseconds(300, 400)},
		})
		absence.After, absence.Fault = nemesis.Events{stepBegins(firstStep)}, again
	}

	away := firstStep + len(s)
	s = append(s, absence, nemesis.Step{
		After: nemesis.Events{stepIsOver(away), d.rejoined(), "100ms", d.rejoined()}, For: d.drawShortHold(), Fault: again,
	})
	return append(s, d.crown(away, away+2, stepIsOver(away+1), d.rejoined())...)
}

// crown is [nemesis.Crown] with an election that takes as long as the store needs.
func (d *draws) crown(hit, next int, after ...nemesis.Event) nemesis.Schedule {
	s := nemesis.Crown(hit, next, after...)
	s[1] = d.untilTakeover(s[1])
	if len(d.candidates)%2 == 1 {
		s[0].For = d.drawFailoverHold()
	} else {
		// Half of an even cluster commits nothing, so no write shows that the follower has caught up.
		s[0].After = append(s[0].After, nemesis.Event(nemesis.CrownLag.String()))
	}

	// The followers that are cut off keep their clients' requests until those time out.
	s[0].Load, s[0].EndsAfter = nemesis.Burst, append(s[0].EndsAfter, "400ms")
	return s
}
