package schedulefile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file handles the handwritten steps whose targets take turns. Each turn becomes a plain step with one target. The
// turns of one repetition form a round.

// readStagger reads the time from one target's turn to the next.
func (d *parsedStep) readStagger() {
	isRolling := nemesis.Order(choiceOf("order", d.fields["order"].text())) == nemesis.Rolling
	every := d.fields["every"]
	switch f := d.fields["order"]; {
	case d.has("stagger"):
		d.stagger = d.timeField("stagger")
	case isRolling && d.Every > 0 && d.Every < time.Duration(len(d.file.Nodes))*time.Second:
		d.reject(every, fmt.Errorf("it repeats the whole round: write `stagger: %s` for the time between two nodes", d.Every))
		d.stagger = d.Every
		d.Every = 0
	case isRolling && (d.For > 0 || !d.takes("order")):
		d.stagger = d.For + time.Second
	case d.has("order") && !d.takes("order") && choiceOf("order", f.text()) == "":
		d.reject(f, errors.New("write rolling or together"))
	}
	if d.stagger > 0 {
		d.rolling = isRolling
		delete(d.fields, "order")
		d.setDefault("targets", string(nemesis.All))
	}
}

// readTurns reads the fault of a staggered step, once for each target.
func (d *parsedStep) readTurns() {
	if _, isTimed := d.start(); !isTimed {
		d.fail(d.node, "turns begin at a fixed time: replace `after` by `at`")
		return
	}
	mistakes := len(d.file.mistakes)
	d.readTargets()
	if len(d.file.mistakes) > mistakes {
		return
	}

	d.round = d.targets
	targets, err := d.turnTargets()
	if err != nil {
		d.reject(d.fields["targets"], err)
		return
	}

	var turns []*parsedStep
	for _, target := range targets {
		turn := *d
		turn.fields = maps.Clone(d.fields)
		turn.remarks = slices.Clone(d.remarks)
		turn.set("targets", []any{target})
		turn.readFault()
		turns = append(turns, &turn)
		if turn.broken {
			break
		}
	}
	*d = *turns[len(turns)-1]
	d.turns = turns

	if d.bringsNodeBack() && !d.rolling && len(turns) > 1 && d.For <= d.stagger {
		d.remark("a turn does not wait for the previous node to return, so several can be down at once: add " +
			"`order: rolling` to wait")
	}
}

// turnTargets returns the target of each turn: the name of a node, or a word such as "follower".
func (d *parsedStep) turnTargets() ([]string, error) {
	if names := d.file.namesOf(d.round); len(names) > 0 {
		return textfmt.Strings(names), nil
	}
	_, repeats := d.round.Spec.ReferencedStep()
	spares := len(d.round.Spec.SparedSteps()) > 0
	if d.heals || d.round.IsZero() || d.round.Spec == nemesis.Trigger || repeats || spares {
		return nil, errors.New("these nodes cannot take turns here: write `all`, or a list such as `[n1, n2]`")
	}

	if err := d.file.checkCount(d.round); err != nil {
		return nil, err
	}

	v := d.file.View()
	v.Rand, v.Leader = d.newRand(), v.LeaderNodes()[0]
	drawn, err := d.round.Bind(v)
	if err != nil {
		return nil, err
	}
	spec, _ := d.round.Spec.CutRole()
	if !spec.NeedsLeader() {
		return textfmt.Strings(drawn.Names), nil
	}

	// The leader is known only during the run, so the draw gives just the number of turns.
	targets := slices.Repeat([]string{string(nemesis.Follower)}, len(drawn.Names))
	if spec == nemesis.Leader || spec == nemesis.LeaderAndFollower {
		targets[0] = string(nemesis.Leader)
	}
	return targets, nil
}

// bringsNodeBack reports whether the step stops its target, and starts it again by itself.
func (d *parsedStep) bringsNodeBack() bool {
	return !d.open && !d.wipes && (d.kind == "restart" || d.stopsProcess())
}

// dependsOnTurns reports whether d is a turn whose plain step refers to the earlier turns of its round.
func (d *parsedStep) dependsOnTurns() bool {
	return d.stagger > 0 && (d.targets.Spec == nemesis.Follower || d.rolling && d.bringsNodeBack())
}

// turnHistory records the turns of one handwritten step that have become plain steps so far.
type turnHistory struct {
	rounds     map[int][]int // the numbers of each round's steps
	last       int           // the number of the latest step, in any round; 0 if there is none
	lastPlanAt time.Duration // when that step would begin if it waited for no other
}

// add records s, which has the given number, as the plain step of the turn o. It returns s with its references to the
// earlier turns.
func (h *turnHistory) add(o *occurrence, s nemesis.Step, number int) nemesis.Step {
	earlier, previous, sincePrevious := h.rounds[o.round], h.last, s.At-h.lastPlanAt
	h.rounds[o.round] = append(earlier, number)
	h.last, h.lastPlanAt = number, s.At

	d := o.parsed
	if !d.dependsOnTurns() {
		return s
	}
	if nemesis.TargetsOf(s.Fault).Spec == nemesis.Follower && len(earlier) > 0 {
		s.Fault = nemesis.WithTargets(s.Fault, nemesis.Targets{Spec: nemesis.Follower.But(earlier...)})
	}

	// The first turn of a round waits too, because the round before may have taken longer than planned.
	if d.rolling && d.bringsNodeBack() && !s.FixedEnd && previous > 0 {
		pause := max(sincePrevious-s.For, 0)
		s.After = nemesis.Events{nemesis.OfStep(previous, nemesis.Over), nemesis.Event(pause.String())}
		s.At = 0
	}
	return s
}
