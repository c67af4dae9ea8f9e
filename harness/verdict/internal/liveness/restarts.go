package liveness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// CheckNodes judges whether every node started and stayed up.
func CheckNodes(r recovery.Record, evidence Evidence) checker.Verdict {
	doubt := evidence.Exemption(Failure{Demand: Restart})
	if r.Faults == 0 && doubt == "" {
		doubt = "There was no fault, so the command that starts the node may be wrong"
	}
	if reason := describeFailedStarts(r); reason != "" {
		return accuse(recovery.NoRestart, "a node cannot start again", reason, doubt)
	}
	v := checker.Verdict{Kind: recovery.Exited, Summary: checker.SummaryUnknown}
	switch {
	case len(r.Exits) > 0:
		v.Reason = WithRestart(r, r.Exits[0].Text)
	case len(r.Down) > 0:
		v.Reason = fmt.Sprintf("%s did not come back in time after a fault", r.Down[0].Node)
	default:
		return checker.Verdict{Status: checker.Valid}
	}
	return v
}

// WithRestart adds to the reason of a verdict that the first node that exited came back, if it did.
func WithRestart(r recovery.Record, reason string) string {
	if len(r.Exits) == 0 || !slices.Contains(r.Restarted, r.Exits[0].Node) {
		return reason
	}

	n, start := r.Exits[0].Node, "The next start"
	if slices.ContainsFunc(r.Exits[1:], func(e cluster.ExitError) bool { return e.Node == n }) {
		start = "A later start"
	}
	return fmt.Sprintf("%s. %s of %s worked", strings.TrimSuffix(reason, "."), start, n)
}

// describeFailedStarts explains the first node that cannot start, and names the others. It returns "" if there is none.
func describeFailedStarts(r recovery.Record) (text string) {
	var others []history.NodeID
	for _, d := range r.Down {
		exit, exited := lastExit(r, d.Node)
		tried := textfmt.Duration(d.Tried.Truncate(time.Second))
		switch {
		case !d.CannotStart():
		case text != "":
			others = append(others, d.Node)
		case d.Start == recovery.Hangs:
			text = fmt.Sprintf("%s was restarted and runs, but was not ready after %s without any fault.", d.Node, tried)
		case exited:
			text = fmt.Sprintf("%s exited whenever it was started, and still did after %s without any fault. "+
				"The last time, %s.", d.Node, tried, exit.Text)
		}
	}
	if len(others) > 0 {
		text += fmt.Sprintf(" %s did not start either.", textfmt.Enumerate(others))
	}
	return text
}

func lastExit(r recovery.Record, n history.NodeID) (_ cluster.ExitError, found bool) {
	for _, exit := range slices.Backward(r.Exits) {
		if exit.Node == n {
			return exit, true
		}
	}
	return cluster.ExitError{}, false
}
