package systemcheck

import (
	"context"
	"regexp"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// A request that timed out may still take effect, so the user's YAML file must not classify a timeout as a
// definite failure. This file looks for that mistake in two ways: by running operations against a paused or
// killed node, and by inspecting the YAML file's rules for classifying responses.

// invokeAll sends one operation of every supported kind (read, write and so on) to a node that we have paused or
// killed, and passes each result to verify. Each operation uses a new client. It also uses a separate key, so
// that it cannot disturb the data of the other checks. If overlap is set, the operations wait side by side.
func (v *Validation) invokeAll(
	ctx context.Context, within time.Duration, overlap bool, verify func(history.Object, history.Func, error),
) {
	var sent []*operation
	var waiting sync.WaitGroup
	var startErr error
	for _, op := range v.oneOfEachKind() {
		client := v.sys.Open(v.at, op.object)
		if startErr = startBesideHaltedNode(ctx, client); startErr != nil {
			_ = client.Close() // it has sent nothing
			break
		}
		sent = append(sent, op)
		waiting.Go(func() {
			op.perform(ctx, client, within)
			_ = client.Close() // no request is in flight
		})
		if !overlap {
			waiting.Wait()
		}
	}
	waiting.Wait()

	for _, op := range sent {
		v.recordOperation(op)
		if asked := v.finalExchange().Node; asked == "" || asked == v.at.ID { // skip a request sent to a new leader
			verify(op.object, op.in.F, op.err)
		}
	}
	if startErr != nil {
		v.logf("  nothing was asked: %v", startErr)
	}
}

// oneOfEachKind returns an unsent operation for each function of each object that the store has.
func (v *Validation) oneOfEachKind() []*operation {
	var all []*operation
	seen := map[operationKind]bool{}
	for _, s := range scripts {
		for _, step := range s.steps {
			kind := operationKind{s.object, step.F}
			if seen[kind] || !slices.Contains(v.sys.Functions(s.object), step.F) {
				continue
			}
			seen[kind] = true

			in := step.Input
			in.Key = "silence"
			if in.Value == tokenPlaceholder || in.Value == revisionPlaceholder {
				in.Value = "1"
			}
			all = append(all, &operation{object: s.object, in: in})
		}
	}
	return all
}

// startBesideHaltedNode starts a client while its node is paused or killed.
//
// A client program may connect before it reads its first question, and wait or exit if it finds no leader. That is no
// mistake, since it is then asked nothing. The validation does not wait for it as long as a run would.
func startBesideHaltedNode(ctx context.Context, client cluster.Client) error {
	ctx, cancel := context.WithTimeout(ctx, healthyTimeout)
	defer cancel()
	return cluster.StartClient(ctx, client)
}

var timeoutWords = regexp.MustCompile(`(?i)time[d ]*out|deadline|no (response|answer)`)

// checkPaused checks the result of an operation on a paused node.
func (v *Validation) checkPaused(o history.Object, f history.Func, err error) {
	switch cluster.OutcomeOf(err) {
	case history.Failed:
		// We sent this operation to a paused node, and it was classified as a definite failure. That is usually
		// a mistake, because the node may still execute the request once it resumes. There are exceptions.
		//
		// The first is a transaction that is sent one statement at a time. It cannot take effect, because the
		// client never got as far as the commit.
		isStepwiseTxn := o == history.OnStore && v.d.HasStepwiseTxns()
		// The second exception is a request that was never sent, and so certainly had no effect. That can happen
		// when the paused node stalls the handshake of a new connection.
		wasNotSent := len(v.exchanges) == 0 || v.finalExchange().Unanswered
		// A client program may also refuse without sending anything. Only its own words can tell.
		last := v.finalExchange()
		mayBeUnsent := v.d.Program != nil && last.Response == nil && !timeoutWords.MatchString(last.Answer)
		switch {
		case wasNotSent || isStepwiseTxn:
		case mayBeUnsent:
			v.logRemark("NOTE: fail is right only if the client program sent the store nothing; otherwise it " +
				"has to be info")
		default:
			v.reportProblem("%s %s: a time-out counts as fail, but it may still happen: it has to be info", o, f)
		}
	case history.OK:
		v.reportImpossibleAnswer(o, f, "paused")
	}
}

// checkKilled reports a problem if an operation that was sent to a killed node succeeded. A dead node cannot
// answer, so the request probably went to another node.
func (v *Validation) checkKilled(o history.Object, f history.Func, err error) {
	if cluster.OutcomeOf(err) == history.OK {
		v.reportImpossibleAnswer(o, f, "stopped")
	}
}
