package declared

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/exchange"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/changes"
)

// This file implements the client for a store that a user has described in YAML. For each operation, such as a
// write, the YAML gives the requests to send, and rules that say what each response means.
//
// The error that the client returns decides how the operation is recorded. An error that wraps
// cluster.ErrNoEffect is a definite failure, and any other error is an unknown outcome. Add ErrNoEffect only if
// the operation certainly had no effect, because a wrong definite failure makes the checker blame a correct
// store.

// Exchange records one request, its response and the response's classification.
type Exchange struct {
	Node    history.NodeID
	Input   history.Input
	Request string
	Answer  string // the response, or the reason that none arrived
	Rule    string // location of the matching rule; empty if none matched
	Is      string // ok, absent, refused, fail, not-leader, info, gone, compacted or next
	Why     string // why the outcome is info although the server responded

	response   *response // nil if none arrived, and for a client program
	unanswered bool
	isGarbled  bool // what arrived was no response of the request's protocol
}

// noAnswerPrefix is the prefix of Exchange.Answer when the server did not respond.
const noAnswerPrefix = "no answer: "

// reasonNoRule is the reason given for an unknown outcome when the store did respond, but the user's YAML has
// no rule for classifying that response. It is one of the values of Exchange.Why.
const reasonNoRule = "no rule names the answer"

// client performs operations by sending the requests that the user has defined in the store's YAML file. It
// serves one process of the history, and is bound to one node and to one kind of object, such as registers.
type client struct {
	route
	object history.Object
	conns  map[string]connection // by protocol and address

	session session

	handles map[string]map[string]string // of the locks that it holds, by key
	watch   *watchConn                   // replaces conns during a follow operation
	latest  acceptedAnswer               // the last answer with a value, in the operation that is under way
}

// Invoke performs an operation by sending its requests in order.
func (c *client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	object, _ := c.s.d.Objects.get(string(c.object))
	op, ok := object.get(string(in.F))
	isStepwiseTxn := !ok && in.F == history.Txn && len(object) > 0
	if !ok && !isStepwiseTxn {
		return history.Output{}, fmt.Errorf("%s of a %s is not described: %w", in.F, c.object, cluster.ErrNoEffect)
	}

	c.session.advance()
	handle, hasHandle := c.handles[in.Key]
	out, err := c.invoke(ctx, in.F, func(at cluster.Node) (out history.Output, err error) {
		c.latest = acceptedAnswer{}
		switch {
		case isStepwiseTxn:
			out, err = c.runTxn(ctx, at, object, in)
		case in.F == history.Follow:
			out, err = c.follow(ctx, at, &op, in)
		default:
			out, err = c.runOperation(ctx, at, &op, in)
		}

		if err == nil {
			out.Value, err = c.latest.normalize(c.object, in, out.Value)
		}
		if hasHandle && errors.Is(err, cluster.ErrNotLeader) { // the next node needs it for the same release
			c.handles[in.Key] = handle
		}
		return out, c.s.classifyError(c.object, in.F, err)
	})

	if cluster.OutcomeOf(err) == history.Unknown {
		c.session.abandon()
	}
	return out, err
}

// templateData returns the template data for a request of this client.
func (c *client) templateData(at cluster.Node, in history.Input) asking {
	a := c.s.templateData(at, in)
	a.session = &c.session
	return a
}

// normalize is [normalizeResult] for a value that was found in m.
func (m acceptedAnswer) normalize(o history.Object, in history.Input, found history.Value) (history.Value, error) {
	value, err := normalizeResult(o, in, found)
	if err == nil || !m.rule.expectsValue() {
		return value, err
	}
	if m.mayCountAsCorrupt() && in.F != history.Txn {
		return normalizeResult(o, in, corruptValue(rawText(found)))
	}
	return value, m.markUnreadable(err)
}

// normalizeResult converts the value that an operation returned to the form that a history records. Only
// banks, texts and transactions need a conversion. A value that a history cannot hold is an unclear answer.
func normalizeResult(o history.Object, in history.Input, found history.Value) (history.Value, error) {
	if err := checkRecordable(found); err != nil {
		return history.Absent, &unclearError{why: "the value cannot be recorded, as " + err.Error(), answer: truncate(string(found))}
	}
	switch o {
	case history.OnBank:
		return balancesToMap(found)
	case history.OnText:
		if found == history.Text("") { // many stores return this for a key to which nothing was appended
			return history.Absent, nil
		}
		return found, nil
	case history.OnStore:
		return parseTxnResult(in, found)
	default:
		return found, nil
	}
}

// A value with more than maxValueBytes does not fit into a line of a history. One with fewer than shallowBrackets
// lists and maps cannot be nested too deeply.
const (
	maxValueBytes   = 15 << 20
	shallowBrackets = 32
)

// checkRecordable returns an error if v is too long for a history, or is nested too deeply.
func checkRecordable(v history.Value) error {
	if len(v) > maxValueBytes {
		return fmt.Errorf("it is longer than %d bytes", maxValueBytes)
	}
	if strings.Count(string(v), "[")+strings.Count(string(v), "{") < shallowBrackets {
		return nil
	}
	_, err := history.ParseValue([]byte(history.List(history.List(v)))) // an event adds up to two levels
	return err
}

// runOperation runs the operation's steps, inside an SQL transaction if the operation specifies one.
func (c *client) runOperation(
	ctx context.Context, at cluster.Node, op *Operation, in history.Input,
) (history.Output, error) {
	if op.Txn.text == "" {
		return c.runSteps(ctx, at, op, in)
	}
	first := op.questions()[0]
	l := c.connection(first, at).(*sqlConn)
	if a, err := l.begin(ctx, op.Txn.text); err != nil || a.serverError != "" {
		_, err := c.txnControlFailure(first, "begin", at, in, a, err)
		return history.Output{}, markNoEffect(err)
	}
	out, err := c.runSteps(ctx, at, op, in)
	a, endErr := l.end(ctx, err == nil)
	committed := endErr == nil && a.serverError == ""
	if err != nil || committed {
		return out, err
	}
	return c.txnControlFailure(op.questions()[len(op.questions())-1], "commit", at, in, a, endErr)
}

// txnControlFailure decides the outcome of an operation whose SQL BEGIN or COMMIT did not succeed. word is
// "begin" or "commit". "a" is the server's response, or err says why there was none.
//
// q must be one of the statements inside the transaction.
func (c *client) txnControlFailure(
	q *Question, word string, at cluster.Node, in history.Input, a response, err error,
) (history.Output, error) {
	r := request{protocol: "redis", words: []string{word}}
	if err != nil {
		c.s.trace(unansweredExchange(at, in, r, err))
		return history.Output{}, err
	}
	// The user's YAML has no rules for classifying the response to BEGIN or COMMIT, so use the rules of q.
	rule := c.s.d.matchingRule(q, a, c.templateData(at, in))
	c.s.traceAnswer(at, in, r, a, rule, nil)
	if rule == nil {
		return history.Output{}, noRuleError(a, in.F)
	}
	if rule.Is.text == "ok" || rule.Is.text == "absent" || rule.Is.text == "refused" {
		return history.Output{}, errors.New(summarize(a))
	}
	return rule.output(a, in)
}

// runSteps sends the operation's requests in order. It stops at the first response that decides the
// operation's outcome.
func (c *client) runSteps(
	ctx context.Context, at cluster.Node, op *Operation, in history.Input,
) (history.Output, error) {
	scope := c.templateData(at, in)
	maps.Copy(scope.Taken, c.takeHandle(in))
	questions := op.questions()
	used := map[connection]bool{}
	finished := len(questions) == 1
	defer func() {
		if !finished {
			dropSessions(used)
		}
	}()
	for i, q := range questions {
		r, err := q.fill(scope)
		if err != nil {
			if i == 0 { // nothing was sent yet
				err = markNoEffect(err)
			}
			return history.Output{}, err
		}
		l := c.connection(q, at)
		r.continues = used[l]
		used[l] = true
		a, err := c.send(ctx, l, r)
		if err != nil {
			if i > 0 && errors.Is(err, cluster.ErrNoEffect) {
				err = errors.New(err.Error()) // drop ErrNoEffect: earlier steps may have taken effect
			}
			c.s.trace(unansweredExchange(at, in, r, err))
			return history.Output{}, err
		}
		rule := c.s.d.matchingRule(q, a, scope)
		if rule != nil && rule.Is.text == "next" && i < len(questions)-1 {
			taken, err := rule.capture(a)
			c.s.traceAnswer(at, in, r, a, rule, err)
			if err != nil {
				return history.Output{}, err
			}
			scope = scope.with(q.captureDefaults()).with(taken)
			c.session.advance()
			continue
		}
		if i == len(questions)-1 && a.serverError == "" {
			finished = true
		}
		out, err := rule.output(a, in)
		if rule.expectsValue() {
			c.latest = acceptedAnswer{rule, a}
		}
		if err != nil {
			c.s.refusals.Store(at.ID, a)
		}
		if err == nil && in.F == history.Acquire {
			err = c.keepHandle(q, rule, a, scope)
		}
		if err != nil && a.status == http.StatusBadRequest && r.hasSpaceInQuery() {
			err = withAdvice(err, "the URL has a space: escape the text, as in {{query .Value}}")
		}
		if err != nil && a.unsent && i == 0 {
			err = markNoEffect(err)
		}
		if err != nil && in.F == history.Read && !a.isServerFailure() {
			err = errmark.Mark(err, exchange.ErrDeclined)
		}
		c.s.traceAnswer(at, in, r, a, rule, err)
		return out, err
	}
	panic("declared: an operation has no question")
}

// dropSessions closes the Redis and SQL connections of an operation that stopped partway through its steps.
// The operation may have sent a MULTI, WATCH or BEGIN, which would otherwise still be in effect for the next
// operation.
func dropSessions(lines map[connection]bool) {
	for l := range lines {
		switch l := l.(type) {
		case *redisConn:
			l.close()
		case *sqlConn:
			if l.tx == nil { // an open sql.Tx is ended by the caller
				l.drop()
			}
		}
	}
}

var outcomeNames = map[history.Outcome]string{history.Unknown: "info", history.OK: "ok", history.Failed: "fail"}

// traceAnswer traces a request r that got the response "a". rule is the rule
// that matched the response, or nil. err is the error from classifying the response, if any.
func (s *System) traceAnswer(at cluster.Node, in history.Input, r request, a response, rule *Rule, err error) {
	if s.o.Trace == nil {
		return
	}
	e := Exchange{Node: at.ID, Input: in, Request: r.String(), Answer: summarize(a), Is: "info", response: new(a)}
	if rule != nil {
		e.Rule, e.Is = rule.Is.where(), rule.Is.text
	}
	if why, ok := errors.AsType[*unclearError](err); ok {
		e.Is, e.Why = "info", why.why
	}
	s.trace(e)
}

// unansweredExchange builds the Exchange for a request that failed with err.
func unansweredExchange(at cluster.Node, in history.Input, r request, err error) Exchange {
	return Exchange{
		Node:    at.ID,
		Input:   in,
		Request: r.String(),
		Answer:  noAnswerPrefix + err.Error(),
		Is:      outcomeNames[cluster.OutcomeOf(err)],

		unanswered: true,
		isGarbled:  isProtocolError(err),
	}
}

func (s *System) trace(e Exchange) {
	if s.o.Trace != nil {
		e.Request, e.Answer, e.Why = s.d.redact(e.Request), s.d.redact(e.Answer), s.d.redact(e.Why)
		s.o.Trace(e)
	}
}

// connection returns the connection over which the client sends q to the given node. The client keeps one
// connection per protocol and address, and creates each on first use.
func (c *client) connection(q *Question, at cluster.Node) connection {
	if c.watch != nil {
		return c.watch
	}
	protocol, port := q.protocol(), c.s.d.port(q)
	name := protocol + " " + at.Ports[port]
	if c.conns[name] == nil {
		c.conns[name] = c.s.d.newConnection(protocol, port, at.Ports[port])
	}
	return c.conns[name]
}

// Close ends all connections.
func (c *client) Close() error {
	c.s.watches.leave(c)
	for _, l := range c.conns {
		l.close()
	}
	return nil
}

// rulesFor returns the rules that classify a response to q, in the order in which they are tried: first q's
// own rules, then the shared rules of the clients section.
func (d *Description) rulesFor(q *Question) []*Rule {
	var all []*Rule
	for i := range q.Answers {
		all = append(all, &q.Answers[i])
	}
	for i := range d.Clients.Answers {
		all = append(all, &d.Clients.Answers[i])
	}
	return all
}

// matchingRule returns the first rule that matches the response, or nil.
func (d *Description) matchingRule(q *Question, a response, scope any) *Rule {
	for _, r := range d.rulesFor(q) {
		fits := r.matches(a, scope)
		if a.ambiguity != nil {
			// No path can be trusted in ambiguous JSON (see parseBody). A rule may leave the outcome open, or else the
			// answer goes to the rule that would have taken a value from it.
			fits = fits && r.Is.text == "info" || r.Is.text == "ok" && r.expectsValue() && r.Status.matchesResponse(a)
		}
		if fits && !r.overlooksStatus(a) {
			return r
		}
	}
	return nil
}

// capture extracts the values that the rule's "take" field asks for from the response, and returns them by
// name. Later steps of the operation can use them as {{.Taken.NAME}}.
func (r *Rule) capture(a response) (map[string]string, error) {
	if err := r.rejectApparentError(a); err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, t := range r.Take {
		v, ok := r.lookup(a, t.Value.text)
		if !ok {
			return nil, unclearf(a, "the answer has no %s", t.Value)
		}
		all[t.Name.text] = formatValue(v)
	}
	return all, nil
}

// captureDefaults returns an empty default for each variable that q's rules extract from a response.
//
// Say one rule extracts x and another extracts y. Only one of them can match. Without the defaults, a later
// template that uses both x and y would fail.
func (q *Question) captureDefaults() map[string]string {
	all := map[string]string{}
	for _, r := range q.Answers {
		for _, t := range r.Take {
			all[t.Name.text] = ""
		}
	}
	return all
}

// output converts a response to the operation's result. r is the rule that matched the response. If no rule
// matched, r is nil and the outcome is unknown.
func (r *Rule) output(a response, in history.Input) (history.Output, error) {
	if r == nil && a.ambiguity != nil {
		return history.Output{}, unclearf(a, "the answer is ambiguous, as %v", a.ambiguity)
	}
	if r == nil {
		return history.Output{}, noRuleError(a, in.F)
	}
	switch r.Is.text {
	case "fail":
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrNoEffect)
	case notLeader:
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrNotLeader)
	case "gone":
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrGone)
	case "absent":
		if !canBeAbsent(in.F) {
			return history.Output{}, unclearf(a,
				"a %s returns no value, so absent does not say whether it took effect", in.F)
		}
		if err := r.rejectWebPage(a); err != nil {
			return history.Output{}, err
		}
		if in.F == history.Range {
			return r.extractRevision(a, history.Output{Value: history.List()})
		}
		returnsList := []history.Func{history.Drain, history.Poll, history.Watch, history.Follow}
		if slices.Contains(returnsList, in.F) {
			return history.Output{Value: history.List()}, nil
		}
		return history.Output{}, nil
	case "compacted":
		if in.F == history.Follow {
			return history.Output{}, cluster.ErrCompacted
		}
		return history.Output{Value: changes.Compacted}, nil
	case "ok", "refused":
		out, err := r.extractResult(a, history.Output{Swapped: r.Is.text == "ok" && in.F == history.CAS})
		return out, acceptedAnswer{r, a}.markUnreadable(err)
	default:
		return history.Output{}, r.classed(a)
	}
}

// classed returns the error for an answer that r calls no success. It keeps the store's words apart from the rule's.
func (r *Rule) classed(a response) error {
	return exchange.Classed{Answer: quoteAnswer(a), Rule: r.Is.whereInDescription(), Is: r.Is.text}
}

// extractResult copies the value and the revision from the response to out, if the rule gives paths for them. If such a
// path leads to a missing or malformed field, the operation's outcome is unknown.
func (r *Rule) extractResult(a response, out history.Output) (_ history.Output, err error) {
	if err := r.rejectApparentError(a); err != nil {
		return history.Output{}, err
	}
	if r.Value.text == "" {
		return r.extractRevision(a, out)
	}

	out.Value, err = r.extractValue(a)
	if (acceptedAnswer{r, a}).mayCountAsCorrupt() {
		// Clients store only JSON, and never null. In a field, though, null is how a store says that it has nothing.
		isStoredNull := a.status != 0 && r.Value.text == "." && out.Value == history.Absent
		if err != nil || isStoredNull {
			out.Value = corruptValue(a.text)
			return out, nil
		}
	}
	if err != nil {
		return history.Output{}, err
	}
	return r.extractRevision(a, out)
}

// extractValue returns the value at the path r.Value.
func (r *Rule) extractValue(a response) (history.Value, error) {
	if a.ambiguity != nil {
		return history.Absent, unclearf(a, "the answer is ambiguous, as %v", a.ambiguity)
	}
	v, ok := r.lookup(a, r.Value.text)
	if !ok {
		return history.Absent, unclearf(a, "the answer has no %s", r.Value)
	}

	value, err := r.value(v)
	if err == nil {
		return value, nil
	}
	encoding, _ := r.encoding()
	message, isText := v.(rawText)
	if isText && encoding != "base64" && r.Each.text == "" && !json.Valid([]byte(message)) {
		return history.Absent, unclearf(a, "the text at %s is not JSON, and the rule does not say `as: string`", r.Value)
	}
	return history.Absent, unclearf(a, "the field at %s is not a value, as %s", r.Value, textfmt.Truncate(err.Error(), 80))
}

// extractRevision is like [Rule.extractResult], but leaves the value as it is.
func (r *Rule) extractRevision(a response, out history.Output) (history.Output, error) {
	if r.Revision.text != "" {
		v, _ := r.lookup(a, r.Revision.text)
		if _, err := fmt.Sscan(formatValue(v), &out.Revision); err != nil {
			return history.Output{}, unclearf(a, "the field at %s is not a revision", r.Revision)
		}
	}
	return out, nil
}
