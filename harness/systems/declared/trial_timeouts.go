package declared

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// A request that timed out may still take effect, so the user's YAML file must not classify a timeout as a
// definite failure. This file looks for that mistake in two ways: by running operations against a paused or
// killed node, and by inspecting the YAML file's rules for classifying responses.

// invokeAll sends one operation of every supported kind (read, write and so on) to a node that we have paused or
// killed, and passes each result to verify. Each operation uses a new client. It also uses a separate key, so
// that it cannot disturb the data of the other checks.
func (t *Trial) invokeAll(ctx context.Context, verify func(history.Object, history.Func, error)) {
	done := map[string]bool{}
	for _, s := range scripts {
		for _, step := range s.steps {
			what := fmt.Sprint(s.object, " ", step.F)
			if done[what] || !slices.Contains(t.sys.Functions(s.object), step.F) {
				continue
			}
			done[what] = true
			in := step.Input
			in.Key = "silence"
			if in.Value == tokenPlaceholder || in.Value == revisionPlaceholder {
				in.Value = "1"
			}
			client := t.sys.Open(t.at, s.object)
			if !t.startBesideHaltedNode(ctx, client) {
				_ = client.Close() // it has sent nothing
				return
			}
			_, err := t.invoke(ctx, client, s.object, in, silentTimeout)
			_ = client.Close() // no request is in flight

			if asked := t.finalExchange().Node; asked == "" || asked == t.at.ID { // skip a request sent to a new leader
				verify(s.object, step.F, err)
			}
		}
	}
}

// startBesideHaltedNode starts a client while its node is paused or killed, and reports whether it is ready.
//
// A client program may connect before it reads its first question, and wait or exit if it finds no leader. That is no
// mistake, since it is then asked nothing. The trial does not wait for it as long as a run would.
func (t *Trial) startBesideHaltedNode(ctx context.Context, client cluster.Client) bool {
	ctx, cancel := context.WithTimeout(ctx, healthyTimeout)
	defer cancel()
	err := cluster.StartClient(ctx, client)
	if err != nil {
		t.logf("  nothing was asked: %v", err)
	}
	return err == nil
}

var timeoutWords = regexp.MustCompile(`(?i)time[d ]*out|deadline|no (response|answer)`)

// checkPaused checks the result of an operation on a paused node.
func (t *Trial) checkPaused(o history.Object, f history.Func, err error) {
	switch cluster.OutcomeOf(err) {
	case history.Failed:
		// We sent this operation to a paused node, and it was classified as a definite failure. That is usually
		// a mistake, because the node may still execute the request once it resumes. There are exceptions.
		//
		// The first is a transaction that is sent one statement at a time. It cannot take effect, because the
		// client never got as far as the commit.
		isStepwiseTxn := o == history.OnStore && t.d.hasStepwiseTxns()
		// The second exception is a request that was never sent, and so certainly had no effect. That can happen
		// when the paused node stalls the handshake of a new connection.
		wasNotSent := len(t.exchanges) == 0 || t.finalExchange().unanswered
		// A client program may also refuse without sending anything. Only its own words can tell.
		last := t.finalExchange()
		mayBeUnsent := t.d.Program != nil && last.response == nil && !timeoutWords.MatchString(last.Answer)
		switch {
		case wasNotSent || isStepwiseTxn:
		case mayBeUnsent:
			t.logRemark("NOTE: fail is right only if the client program sent the store nothing; otherwise it " +
				"has to be info")
		default:
			t.reportProblem("%s %s: a time-out counts as fail, but it may still happen: it has to be info", o, f)
		}
	case history.OK:
		t.reportImpossibleAnswer(o, f, "paused")
	}
}

// checkKilled reports a problem if an operation that was sent to a killed node succeeded. A dead node cannot
// answer, so the request probably went to another node.
func (t *Trial) checkKilled(o history.Object, f history.Func, err error) {
	if cluster.OutcomeOf(err) == history.OK {
		t.reportImpossibleAnswer(o, f, "stopped")
	}
}

// unsoundFailRules returns a message for each rule that could record a write as a definite failure while the
// write may still take effect. An example is a rule that maps a timeout to fail.
func (d *Description) unsoundFailRules() []string {
	var all []string
	look := func(rules []Rule, http bool) {
		for i := range rules {
			if why := rules[i].ambiguousFailure(http); why != "" {
				all = append(all, fmt.Sprintf("%s: %s counts as %s, but it may still happen: it has to be info",
					rules[i].Is.where(), why, rules[i].Is))
			}
		}
	}
	look(d.Clients.Answers, false)
	for _, o := range d.Objects {
		for i := range o.Value {
			if history.Func(o.Value[i].Name.text).Looks() {
				continue // reads have no effect anyway
			}
			for _, q := range o.Value[i].Value.questions() {
				look(q.Answers, q.protocol() == "http")
			}
		}
	}
	return all
}

// ambiguousFailure checks whether r treats an inconclusive response, such as a timeout, as a definite
// failure. If so, it returns a phrase such as "a time-out (status 408 or 504)". Otherwise it returns "". Set
// http if r applies to HTTP responses.
func (r *Rule) ambiguousFailure(http bool) string {
	if r.Is.text != "fail" && r.Is.text != notLeader && r.Is.text != "gone" {
		return ""
	}
	for _, message := range []string{
		"timeout", "timed out", "time out", "deadline exceeded", "connection reset", "no response",
	} {
		matchesError := r.Error.Regexp != nil && r.Error.MatchString(message)
		matchesText := r.Match.Regexp != nil && r.Match.MatchString(message)
		if matchesError || matchesText {
			return fmt.Sprintf("an answer such as %q", message)
		}
	}
	matchesTimeout := r.Status.matches(504) || r.Status.matches(408)
	if len(r.Status) > 0 && matchesTimeout {
		return "a time-out (status 408 or 504)"
	}
	if code := r.ambiguousCode(); code != "" {
		return "the gRPC status " + code + ", whatever its message,"
	}
	if http && (&Rule{}).covers(r) && r.covers(&Rule{}) {
		return "whatever the server says, an internal error too,"
	}
	return ""
}

// Some gRPC statuses, such as UNAVAILABLE, leave open whether the call took effect. If the rule r mentions and
// matches one of these, ambiguousCode returns that status. Otherwise it returns "".
//
// It also returns "" if r requires a specific error message as well as the status, because that message may
// prove that the call had no effect.
func (r *Rule) ambiguousCode() string {
	for _, code := range []string{
		"CANCELLED", "UNKNOWN", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED", "INTERNAL", "UNAVAILABLE",
	} {
		if r.matches(response{code: code, serverError: code + ": ?", text: "?"}, nil) && r.namesCode(code) {
			return code
		}
	}
	return ""
}

// namesCode reports whether the rule mentions the gRPC status code, either in r.Status or within the
// pattern r.Error.
func (r *Rule) namesCode(code string) bool {
	return r.Status.hasCode(code) || r.Error.Regexp != nil && strings.Contains(r.Error.String(), code)
}
