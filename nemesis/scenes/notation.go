package scenes

import (
	"senkei/nemesis"
)

// This file holds the shorthand in which the steps of scenes are written.

var (
	leader    = nemesis.Targets{Spec: nemesis.Leader}
	follower  = nemesis.Targets{Spec: nemesis.Follower}
	everyNode = nemesis.Targets{Spec: nemesis.All}
)

// targetsOfStep returns the nodes that step n has hit. Steps are numbered from 1.
func targetsOfStep(n int) nemesis.Targets { return nemesis.Targets{Spec: nemesis.SameAs(n)} }

// The events of step n; see [nemesis.Moment].
func stepBegins(n int) nemesis.Event  { return nemesis.OfStep(n, nemesis.Begins) }
func stepHolds(n int) nemesis.Event   { return nemesis.OfStep(n, nemesis.Holds) }
func stepExpires(n int) nemesis.Event { return nemesis.OfStep(n, nemesis.Expires) }
func stepEnds(n int) nemesis.Event    { return nemesis.OfStep(n, nemesis.Ends) }
func stepIsOver(n int) nemesis.Event  { return nemesis.OfStep(n, nemesis.Over) }

func kill(t nemesis.Targets) nemesis.Fault { return nemesis.Kill{Targets: t} }

func isolate(t nemesis.Targets) nemesis.Fault {
	return nemesis.Partition{Shape: nemesis.Isolate, Targets: t}
}

// isolateInstead isolates t in place of the partition in force.
func isolateInstead(t nemesis.Targets) nemesis.Fault {
	return nemesis.Partition{Shape: nemesis.Isolate, Targets: t, Replace: true}
}

func cutOneWay(t nemesis.Targets, d nemesis.Direction) nemesis.Fault {
	return nemesis.Partition{Shape: nemesis.OneWay, Direction: d, Targets: t}
}
