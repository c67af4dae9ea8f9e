package declared

import (
	"context"
	"errors"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file passes each request and its answer to Options.Trace, from which `senkei system check` reports.

// Exchange records one request, its response and the response's classification.
type Exchange struct {
	Node    history.NodeID
	Input   history.Input
	Request string
	Answer  string // the response, or the reason that none arrived
	Rule    string // location of the matching rule; empty if none matched
	Is      string // ok, absent, refused, fail, not-leader, info, gone, compacted or next
	Why     string // why the outcome is info although the server responded

	Response   *protocol.Response // nil if none arrived, and for a client program
	Unanswered bool
	IsGarbled  bool // what arrived was no response of the request's protocol
}

// noAnswerPrefix is the prefix of Exchange.Answer when the server did not respond.
const noAnswerPrefix = "no answer: "

var outcomeNames = map[history.Outcome]string{history.Unknown: "info", history.OK: "ok", history.Failed: "fail"}

// traceAnswer traces a request r that got the response "a". rule is the rule
// that matched the response, or nil. err is the error from classifying the response, if any.
func (s *System) traceAnswer(
	ctx context.Context, at cluster.Node, in history.Input, r protocol.Request, a protocol.Response,
	rule *description.Rule, err error,
) {
	if s.o.Trace == nil {
		return
	}
	e := Exchange{Node: at.ID, Input: in, Request: r.String(), Answer: protocol.Summarize(a), Is: "info", Response: new(a)}
	if rule != nil {
		e.Rule, e.Is = rule.Is.Where(), rule.Is.String()
	}
	if why, ok := errors.AsType[*protocol.UnclearError](err); ok {
		e.Is, e.Why = "info", why.Why
	}
	s.trace(ctx, e)
}

// unansweredExchange builds the Exchange for a request that failed with err.
func unansweredExchange(at cluster.Node, in history.Input, r protocol.Request, err error) Exchange {
	return Exchange{
		Node:    at.ID,
		Input:   in,
		Request: r.String(),
		Answer:  noAnswerPrefix + err.Error(),
		Is:      outcomeNames[cluster.OutcomeOf(err)],

		Unanswered: true,
		IsGarbled:  protocol.IsProtocolError(err),
	}
}

func (s *System) trace(ctx context.Context, e Exchange) {
	if s.o.Trace != nil {
		e.Request, e.Answer, e.Why = s.d.Redact(e.Request), s.d.Redact(e.Answer), s.d.Redact(e.Why)
		s.o.Trace(ctx, e)
	}
}
