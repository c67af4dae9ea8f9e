package recovery

import (
	"slices"

	"senkei/history"
)

// survey finds out whether the nodes share a kind of operation, if the history has left that open. It sends operations
// on one key to two nodes in turn. If all succeed, neither node serves merely as the leader. If one fails, the survey
// begins again. It leaves out a node that has failed twice.
//
// A survey demands nothing. It only decides which nodes owe that kind of operation.
type survey struct {
	steps      []step           // for one turn of one node
	key        string           // of the workload; if empty, each attempt takes a new key
	candidates []history.NodeID // the nodes that have not failed twice
	failedOnce []history.NodeID
}

// surveys returns the surveys that the history calls for: one of reads, one of updates, both or neither.
func (b *Baseline) surveys() (all []*survey) {
	updates := b.stepsOf(storingKinds...)
	if len(updates) > 0 {
		updates = append(updates[:1], b.stepsOf(kind(history.Release))...)
	}

	for _, steps := range [][]step{b.stepsOf(readingKinds...), updates} {
		if len(steps) == 0 || b.clients.AskLeader || b.sharing.isShared(steps[0].kind) {
			continue
		}

		// A node may never have been asked, since some clients only read. But if followers leave requests waiting, it
		// would take too long to ask them all.
		candidates := b.clients.Nodes
		if b.sharing.timeouts > 0 {
			candidates = b.kinds[steps[0].kind].nodes
		}
		v := &survey{steps: steps, candidates: slices.Clone(candidates)}

		// Some stores take the read of a new key for an error.
		isWritten := func(key string) bool { return b.keys[key].isWritten }
		if i := slices.IndexFunc(b.order, isWritten); i >= 0 && steps[0].kind.isReadOnly() && !b.readsEmptyKeys {
			v.key = b.order[i]
		}
		all = append(all, v)
	}
	return all
}

// script returns the survey's next attempt. It has no steps if fewer than two nodes are left.
func (v *survey) script() *script {
	s := &script{survey: v, key: v.key}
	if len(v.candidates) < 2 {
		return s
	}
	for turn := range switchesMin + 1 {
		for _, st := range v.steps {
			st.node = v.candidates[turn%2]
			s.steps = append(s.steps, st)
		}
	}
	return s
}

// complete takes in the result of the open step of s, the survey's current attempt.
func (v *survey) complete(b *Baseline, s *script, op history.Op) {
	current := s.steps[s.at]
	if !hadEffect(op) {
		if slices.Contains(v.failedOnce, current.node) {
			v.candidates = slices.DeleteFunc(v.candidates, func(n history.NodeID) bool { return n == current.node })
		}
		v.failedOnce = append(v.failedOnce, current.node)
		*s = *v.script()
		return
	}

	s.learn(op)
	s.at++
	if s.isDone() {
		b.sharing.streaksOf(current.kind).isShared = true
	}
}
