package nemesis

import "time"

// AvailabilityScene is the name of the scene that tests the promise of [Profile.MajorityServes].
const AvailabilityScene = "restart-follower-lose-leader"

// AvailabilityRunTime returns the time limit of a run that plays [AvailabilityScene], for a store that has the given time
// to recover. The store may need that time thrice: for two restarts and a failover. Most runs end much sooner.
func AvailabilityRunTime(recovery time.Duration) time.Duration { return OutageRunTime(3 * recovery) }

// availabilityScene leaves a majority that includes a follower which has yet to catch up. A store that cannot serve with
// it is often cured by the leader's return, so only an expectation during the outage shows the bug.
var availabilityScene = scene{
	name:     AvailabilityScene,
	summary:  "the leader dies as a follower restarts, and stays down until the others accept writes",
	kinds:    []string{"kill"},
	restarts: true,
	once:     true,
	nodesMin: 3,
	steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
		absence := Step{After: Events{startDelay, Write}, For: max(d.hold, 3*time.Second), Fault: Kill{follower}}
		outage := Step{
			After: Events{OfStep(firstStep, Over)}, Fault: Kill{leader},
			For: d.promisedFailover + d.drawFailoverHold(), EndsAfter: Events{Takeover, "1s"},
		}
		if d.promisedFailover > 0 {
			outage.Expect = Expectations{{ExpectRecovery, d.promisedFailover.String()}}
		}
		return Schedule{absence, outage}
	},
}
