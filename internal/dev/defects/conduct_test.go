package defects

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/history"
	"senkei/workloads"
)

// script drives a store of one node by hand, without the harness.
type script struct{ *GeneratedStore }

func (s script) wait(d time.Duration) { s.Advance(s.now + d) }

// start sends a request, and does not wait for its answer.
func (s script) start(f history.Func, key string, v history.Value) {
	s.Serve(Request{Input: history.Input{F: f, Key: key, Value: v}, Object: history.OnRegister, Node: "n1"})
}

func (s script) do(f history.Func, key string, v history.Value) {
	s.start(f, key, v)
	s.wait(100 * time.Millisecond)
}

func TestConductFollowsFromTheRecord(t *testing.T) {
	const brief = time.Second
	nothing := func(script) {}
	read := func(s script) { s.do(history.Read, "k1", history.Absent) }
	write := func(s script) { s.do(history.Write, "k1", "2") }
	readDuringWrite := func(s script) {
		s.start(history.Write, "k1", "2")
		read(s)
	}
	readAfterWrite := func(s script) {
		write(s)
		read(s)
	}

	for _, c := range []struct {
		name string
		flaw Flaw
		then func(script) // after the restart
		want Conduct
	}{
		{"a brief outage", Flaw{Operations: AllOperations, Keys: AllKeys, Symptom: Error, Duration: brief}, read, Correct},
		{"an outage after the run", Flaw{Operations: AllUpdates, Keys: AllKeys, Symptom: Hang, Delay: delayMax}, nothing, Broken},
		{"an unreadable key that nobody read", Flaw{Operations: AllReads, Keys: OneKey, Symptom: Error}, nothing, Broken},
		{"an unreadable key that was overwritten", Flaw{Operations: AllReads, Keys: UnwrittenKeys, Symptom: Error}, write, Correct},
		{"an unwritable key that was tried", Flaw{Operations: AllUpdates, Keys: OneKey, Symptom: Refusal}, write, Broken},
		{"an unwritable key that was not tried", Flaw{Operations: AllUpdates, Keys: OneKey, Symptom: Refusal}, read, Latent},
		{"long values that nobody writes", Flaw{Operations: AllOperations, Keys: LongValues, Symptom: Exit}, readAfterWrite, Correct},
		{"reads that freeze", Flaw{Operations: AllReads, Keys: AllKeys, Symptom: Stale}, nothing, Broken},
		{"an old value that is current", Flaw{Operations: AllReads, Keys: AllKeys, Symptom: Stale, Duration: brief}, read, Correct},
		{"an old value during a write", Flaw{Operations: AllReads, Keys: AllKeys, Symptom: Stale, Duration: brief}, readDuringWrite, Doubtful},
		{"an old value after a write", Flaw{Operations: AllReads, Keys: AllKeys, Symptom: Stale, Duration: brief}, readAfterWrite, Wrong},
		{"a dropped write that nobody missed", Flaw{Operations: AllUpdates, Keys: AllKeys, Symptom: Empty, Duration: brief}, write, Doubtful},
		{"a dropped write that was missed", Flaw{Operations: AllUpdates, Keys: AllKeys, Symptom: Empty, Duration: brief}, readAfterWrite, Wrong},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.flaw.Trigger = Kill
			s := script{NewGeneratedStore(Design{Workload: workloads.Register(), Nodes: nodes[:1], Flaw: &c.flaw})}
			s.do(history.Write, "k1", "1")
			read(s)
			s.Kill("n1")
			s.Restart("n1")
			s.wait(latency)
			c.then(s)

			got, reason := s.Conduct()
			require.Equal(t, c.want, got, reason)
		})
	}
}

func TestRightAnswersAreNeverProvedWrong(t *testing.T) {
	for seed := range uint64(checkertest.Cases(60)) {
		d := Generate(seed)
		d.Flaw = nil
		store, _ := runGenerated(t, d)
		for _, c := range store.calls {
			c.departure = falsified // so that every answer is examined
		}
		require.Nil(t, contractOf(d).findWrongAnswer(store.calls, store.calls), "seed %d: %s", seed, d)
	}
}
