package invariants

import (
	"testing"

	"senkei/internal/base/processes"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// recording holds all calls that a ledger received in one run, and the disks' answers.
type recording struct {
	facts  []func(*Checker)
	hards  []raft.HardState
	terms  []held
	replay bool
	hard   int // index of the next element of hards
	term   int // index of the next element of terms
}

type held struct {
	term uint64
	ok   bool
}

// recordedDisk is a disk whose answers are recorded and then replayed.
type recordedDisk struct {
	disk *disk
	tape *recording
}

func (d recordedDisk) DurableHard() raft.HardState {
	t := d.tape
	if !t.replay {
		t.hards = append(t.hards, d.disk.DurableHard())
		return t.hards[len(t.hards)-1]
	}
	t.hard++
	return t.hards[t.hard-1]
}

func (d recordedDisk) DurableTerm(index uint64) (uint64, bool) {
	t := d.tape
	if !t.replay {
		term, ok := d.disk.DurableTerm(index)
		t.terms = append(t.terms, held{term, ok})
		return term, ok
	}
	t.term++
	one := t.terms[t.term-1]
	return one.term, one.ok
}

// DurableBase is not recorded, because the checks seldom need it.
func (d recordedDisk) DurableBase() uint64 { return 0 }

// BenchmarkStepped repeatedly checks a recorded run with faults. cpu-ns/step is the CPU time per ledger call,
// so it does not depend on the machine's load. Nearly all calls are steps.
func BenchmarkStepped(b *testing.B) {
	w := newWorld(b, 3, 5, injectedBug{})
	w.tape = &recording{}
	if v := w.run(40_000); v != nil {
		b.Fatal(v)
	}
	w.tape.replay = true
	b.ReportAllocs()
	steps, began := 0, processes.Used()
	for b.Loop() {
		w.tape.hard, w.tape.term = 0, 0
		l := New(w.founding, w.margin, limits.Bounds{})
		for _, fact := range w.tape.facts {
			fact(l)
		}
		if l.Broken() != nil {
			b.Fatal(l.Broken())
		}
		steps += len(w.tape.facts)
	}
	b.ReportMetric(float64(processes.Used()-began)/float64(steps), "cpu-ns/step")
	b.ReportMetric(float64(w.ledger.chain.last())/float64(len(w.tape.facts)), "commits/step")
}

// BenchmarkHeartbeat measures the checks of the most frequent steps: a heartbeat and its reply.
func BenchmarkHeartbeat(b *testing.B) {
	s := newScriptedCluster(b)
	beat := []replica.Effect{
		s.n1.message(raft.Message{Type: raft.Append, To: "n2", Index: 3, LogTerm: 2}),
		s.n1.message(raft.Message{Type: raft.Append, To: "n3", Index: 3, LogTerm: 2}),
	}
	reply := []replica.Effect{s.n2.message(raft.Message{Type: raft.AppendReply, To: "n1", Match: 3})}
	b.ReportAllocs()
	began := processes.Used()
	for b.Loop() {
		s.ledger.Stepped("n1", beat, s.n1.status, nil)
		s.ledger.Stepped("n2", reply, s.n2.status, nil)
	}
	b.ReportMetric(float64(processes.Used()-began)/float64(2*b.N), "cpu-ns/step")
	if v := s.ledger.Broken(); v != nil {
		b.Fatal(v)
	}
}
