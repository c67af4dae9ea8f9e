package why

import (
	"fmt"
	"regexp"
	"slices"

	"senkei/internal/base/gostack"
	"senkei/internal/check/facts"
	"senkei/internal/virtual/trace"
)

// This file suspects the functions that hold the rules of a leader-based protocol. They run all the time, so a wrong rule
// leaves no trace of its own. But most stores name them as Raft does, and the failure tells which rule is in doubt.

// These match the plain names of functions, and commitField that of a field.
var (
	voteHandler   = regexp.MustCompile(`(?i)vote_?(request|req|rpc|handler)?$`)
	leaderHandler = regexp.MustCompile(`(?i)(append_?entr(y|ies)|heartbeat)_?(request|req|rpc|handler)?$`)
	noHandler     = regexp.MustCompile(`(?i)^(send|call|broadcast|ask|start|stop|reset|run|new|make|build|persist|save|set|get)`)
	campaign      = regexp.MustCompile(`(?i)elect(ion|self)?$|candidate$|campaign`)
	commitField   = regexp.MustCompile(`(?i)commit(ted)?_?(index|idx|length|len|id|number|num|slot)?$`)
)

// findNamedHandler returns the part of a stack from the function that answers a peer's request, and whose name matches. It
// may be empty. The same name often belongs to a client's stub, to a wrapper and to a method of the log.
func (c *code) findNamedHandler(stack gostack.Stack, name *regexp.Regexp) (handler gostack.Stack) {
	for depth, f := range slices.Backward(stack) {
		isNamed := name.MatchString(plainName(f)) && !noHandler.MatchString(plainName(f))
		if !isNamed || !c.isStoreLogic(f) || c.roles.reachesRemote[f.Function] {
			continue
		}

		handler = stack[depth:]
		if c.siteOf(f).setsState {
			break
		}
	}
	return handler
}

// lastHandling returns the latest visit to such a handler during a period, with the handler's stack. That is empty if
// there was none.
func (in *investigation) lastHandling(name *regexp.Regexp, period trace.Window) (last trace.Visit, handler gostack.Stack) {
	for _, v := range in.visitsIn(period, func(v trace.Visit) bool { return v.Node != trace.ClientHost }) {
		// A wrapper may log by itself, and is then the only function on its stack.
		stack := in.code.findNamedHandler(in.code.stacks[v.Stack], name)
		if len(stack) > 0 && in.code.siteOf(stack[0]).setsState {
			return v, stack
		}
		if len(stack) > len(handler) {
			last, handler = v, stack
		}
	}
	return last, handler
}

// successionEvidence shows the rules that must keep an acknowledged write across an election: who gets a vote (Raft,
// section 5.4.1), and when an entry is committed (5.4.2).
func (in *investigation) successionEvidence(write *reply) *evidence {
	ev := newEvidence("The rules for votes and commits")
	if write == nil || write.sent.Kind == 0 || in.hasSurvived() {
		return ev
	}

	// No rule for votes can keep a write that only one node has.
	weight := strong + 5
	if !in.isAnsweredAlone(write) && !in.isAcknowledgedEarly(write) {
		v, voter := in.lastHandling(voteHandler, trace.Window{From: write.op.Start, To: in.read.End})
		if len(voter) == 0 {
			return ev
		}

		text := fmt.Sprintf("By its name, this function grants votes. %s ran it after the missed write began, and before the "+
			"read ended. A node without that write may have won.", v.Node)
		weight = plausible * in.protocolFactor()
		ev.add(clue{weight: weight + 10, stack: voter, text: text, isAboutRole: true})
	}

	for _, e := range in.events(func(e trace.Event) bool {
		return e.Node == write.node() && write.request.Step < e.Step && e.Step <= write.sent.Step && len(in.code.stackOf(e)) > 0
	}) {
		stack := in.code.stackOf(e)
		for _, s := range append(in.code.silentSetters(stack), in.code.tracedSetters(stack)...) {
			if i := slices.IndexFunc(s.sets, commitField.MatchString); i >= 0 {
				text := fmt.Sprintf("This function sets `%s`. %s ran it or its caller before it acknowledged the missed write.",
					s.sets[i], write.node())
				ev.add(clue{weight: weight, stack: s.stack, text: text})
			}
		}
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// electionEvidence shows the rules that should have ended the elections of a store that is stuck.
//
// If nodes still hear from leaders, then elections are won, and the handler of a leader's messages does not keep its node
// from starting the next. Otherwise nobody wins: the fault is with the voters, or with the candidate and its timer.
func (in *investigation) electionEvidence() *evidence {
	ev := newEvidence("Elections at the end of the run")
	if !in.isStuck() {
		return ev
	}
	ev.isPair = true

	end := trace.Window{From: max(0, in.profile.end-retryTime), To: in.profile.end}
	candidacy, candidate := in.lastCampaign(end)
	if len(candidate) == 0 {
		return ev
	}
	elections := fmt.Sprintf("Elections seem to go on: %s still ran %s at %s.",
		candidacy.Node, candidate[0].Name(), facts.Seconds(candidacy.To))

	weight := strong
	if v, follower := in.lastHandling(leaderHandler, end); len(follower) > 0 {
		text := fmt.Sprintf("%s By its name, this function takes a leader's messages, which should prevent them. %s ran it at %s.",
			elections, v.Node, facts.Seconds(v.To))
		ev.add(clue{weight: strong + 5, stack: follower, text: text, isAboutRole: true})
		weight = plausible + 10
	}
	if _, voter := in.lastHandling(voteHandler, end); len(voter) > 0 {
		ev.add(clue{weight: weight, stack: voter, text: elections + " By its name, this function grants votes.", isAboutRole: true})
	}
	ev.add(clue{weight: weight, stack: candidate, text: elections})

	in.listClues(ev, goroutinesShown)
	return ev
}

// lastCampaign returns the latest visit during a period to a function that is named for elections, and that ran far more
// often then than in the healthy store. The stack begins with that function, and is empty if there is none.
func (in *investigation) lastCampaign(period trace.Window) (trace.Visit, gostack.Stack) {
	for _, v := range in.visitsIn(period, func(v trace.Visit) bool { return v.Node != trace.ClientHost }) {
		stack := in.code.stacks[v.Stack]
		depth := slices.IndexFunc(stack, func(f gostack.Frame) bool { return campaign.MatchString(plainName(f)) })
		if depth >= 0 && in.isBusier(stack, period) {
			return v, stack[depth:]
		}
	}
	return trace.Visit{}, nil
}
