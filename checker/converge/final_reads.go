package converge

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file decides which reads must show the converged state. A history becomes "quiescent" when its last
// update or fault ends. The replicas then get Options.Settle to agree. A client's last read is "final" if it
// begins after that wait.
//
// Only a final read can prove that an update was lost. An earlier read may just come from a replica that
// lags.

// instant is a point in a history. position is an index in the sequence of events, and decides which of two
// instants comes first. time is used to measure how far apart they are.
type instant struct {
	position int
	time     time.Duration
}

// endOf returns the instant at which an operation ended.
func endOf(op *history.Op) instant {
	if op.Outcome == history.Unknown {
		// The client gave up waiting, so the history has no completion event for this operation. Use the
		// position of its invocation instead. op.End is still valid: it is the time at which the client gave
		// up.
		return instant{op.Invoke, op.End}
	}
	return instant{op.Complete, op.End}
}

// quiescence is the moment from which the replicas are left in peace to converge. By then every update, on any
// key, has ended, and every fault has been healed. If a fault was never healed, the position field is
// history.Never.
type quiescence struct {
	instant
	settle    time.Duration
	hadFaults bool
}

// findQuiescence returns the instant by which all updates and faults had ended, and whether any update was
// acknowledged. The updates are the operations of the kind updateKind, such as history.Add for a set.
func findQuiescence(
	keys keyedOps, faults []history.FaultInterval, updateKind history.Func, settle time.Duration,
) (q quiescence, acknowledged bool) {
	q = quiescence{instant: instant{position: -1}, settle: settle, hadFaults: len(faults) > 0}
	extend := func(end instant) { q.position, q.time = max(q.position, end.position), max(q.time, end.time) }
	for _, fault := range faults {
		extend(instant{fault.To, fault.End})
	}
	for _, ops := range keys {
		for i := range ops {
			if op := &ops[i]; isUpdate(op, updateKind) {
				extend(endOf(op))
				acknowledged = acknowledged || op.Outcome == history.OK
			}
		}
	}
	return q, acknowledged
}

// isUpdate reports whether op is of the given kind, and may have taken effect. A compare-and-set is a kind of write.
func isUpdate(op *history.Op, kind history.Func) bool {
	isOfKind := op.In.F == kind || kind == history.Write && (op.In.F == history.CAS || op.In.F == history.Delete)
	return isOfKind && op.Outcome != history.Failed && !op.WasReadOnly()
}

// settledSince reports whether "read" began at least Options.Settle after "at", so that the replicas had time
// to agree.
func (q quiescence) settledSince(at instant, read *history.Op) bool {
	return read.Invoke > at.position && read.Start-at.time >= q.settle
}

// isFinal reports whether a read began late enough that it must show every update. That is so if all updates
// and faults had ended, and the replicas had then been given Options.Settle to agree.
func (q quiescence) isFinal(read *history.Op) bool { return q.settledSince(q.instant, read) }

// describeWait says how long after quiescence a final read began: "10 s after the last add or fault".
func (q quiescence) describeWait(read *history.Op, update history.Func) string {
	text := textfmt.RelativeTime(read.Start-q.time, "after") + " the last " + update.Noun()
	if q.hadFaults {
		text += " or fault"
	}
	return text
}

// describeWhyInconclusive explains why we cannot report a loss, even though "read" is missing an update. It
// returns a phrase such as "a fault was never healed". update is the kind of operation to name in that
// phrase: add or append.
func (q quiescence) describeWhyInconclusive(read *history.Op, update history.Func) string {
	switch {
	case q.position == history.Never:
		return "a fault was never healed"
	case q.isFinal(read):
		if update == history.Write {
			return "a write of unknown outcome may have taken effect late"
		}
		return fmt.Sprintf("an %s of unknown outcome may have taken effect late", update.Noun())
	case read.Invoke < q.position:
		return fmt.Sprintf("it began before the last %s or fault had ended", update.Noun())
	default:
		return fmt.Sprintf("it began %s, and replicas have %s to agree",
			q.describeWait(read, update), textfmt.Duration(q.settle))
	}
}

// session is one client on one node.
type session struct {
	process history.Process
	node    history.NodeID
}

func sessionOf(op *history.Op) session { return session{op.Process, op.Node} }

// lastReads selects the reads that show the state in which each replica ended. The input must be sorted by
// invocation, and the result is in reverse order.
func (o object) lastReads(reads []*history.Op) []*history.Op {
	var last []*history.Op
	sessions, nodes := map[session]bool{}, map[history.NodeID]bool{}
	for _, read := range slices.Backward(reads) {
		s := sessionOf(read)
		isLastOnNode, isLastOfClient := !nodes[read.Node], !sessions[s]
		switch {
		case slices.Contains(o.crashed, read.Node):
		case isLastOnNode:
			last = append(last, read)
		case isLastOfClient && o.quiet.isFinal(read):
			// This is not the last read on its node, but it is the last one by this client. It began after the
			// replicas should have agreed, so it too must show every update, and is worth checking.
			last = append(last, read)
		case isLastOfClient && read.Node == "" && read.Invoke > o.quiet.position:
			// We want the last read of every replica, but this history does not say which node answered. Each
			// client may have talked to a different replica, so take the last read of each client, as long as
			// it began after all updates and faults.
			last = append(last, read)
		}
		sessions[s], nodes[read.Node] = true, true
	}
	return last
}

// findNodeWithoutRead looks for a node that served none of the given reads. Such a node could have lost data
// without anybody noticing. The result "on" names the node in a form that fits into a sentence, such as " on
// n2".
//
// A history without node names is treated as having one unnamed node, for which "on" is "".
func (o object) findNodeWithoutRead(reads []*history.Op) (on string, found bool) {
	isRead := map[history.NodeID]bool{"": true}
	for _, read := range reads {
		isRead[read.Node] = true
	}
	for _, node := range o.crashed {
		isRead[node] = true
	}
	for _, node := range o.nodes {
		if !isRead[node] {
			return history.Op{Node: node}.On(), true
		}
	}
	for i := range o.ops {
		if op := &o.ops[i]; !isRead[op.Node] {
			return op.On(), true
		}
	}
	return "", len(reads) == 0
}
