package verify_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/certificate"
	"senkei/checker/models"
	"senkei/checker/verify"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// op returns an operation that is known to have happened.
func op(id int, in history.Input, out history.Value, invoke, complete int) history.Op {
	return history.Op{
		ID: id, In: in, Out: history.Output{Value: out}, Outcome: history.OK, Invoke: invoke, Complete: complete,
	}
}

func write(key string, v history.Value) history.Input {
	return history.Input{F: history.Write, Key: key, Value: v}
}

func read(key string) history.Input { return history.Input{F: history.Read, Key: key} }

// stale returns a history that is valid on key a, despite a failed write, and has a stale read on key
// b.
func stale() (history.History, []certificate.Key) {
	h := history.History{Ops: []history.Op{
		op(0, write("a", "1"), "", 0, 1),
		op(1, read("a"), "", 2, 5),
		op(2, write("a", "2"), "", 3, 7),
		op(3, read("a"), "2", 4, 6),
		op(4, write("b", "3"), "", 8, 9),
		op(5, read("b"), "", 10, 11),
		op(6, write("a", "4"), "", 12, 13),
		op(7, write("b", "5"), "", 14, 15),
	}}
	h.Ops[1].Out.Value = "1"
	h.Ops[6].Outcome = history.Failed
	return h, []certificate.Key{
		{Key: "a", Status: certificate.Valid, Order: []int{0, 1, 2, 3}},
		{Key: "b", Status: certificate.Invalid, Violation: &certificate.Violation{Cut: 11, Core: []int{4, 5}}},
	}
}

func TestRejectionNamesKeyAndOperation(t *testing.T) {
	var said golden.Sentences
	for i, change := range []func(h *history.History, c *certificate.Certificate){
		func(_ *history.History, c *certificate.Certificate) { c.Model = "set" },
		func(_ *history.History, c *certificate.Certificate) { c.History = "" },
		func(h *history.History, _ *certificate.Certificate) { h.Ops[7].Outcome = history.Failed },
		func(_ *history.History, c *certificate.Certificate) { c.Keys = c.Keys[:1] },
		func(_ *history.History, c *certificate.Certificate) { c.Keys = c.Keys[1:] },
		func(_ *history.History, c *certificate.Certificate) { c.Keys = append(c.Keys, c.Keys[1]) },
		func(_ *history.History, c *certificate.Certificate) { c.Keys[0], c.Keys[1] = c.Keys[1], c.Keys[0] },
		order(0, 1, 2),
		order(0, 1, 2, 3, 3),
		order(0, 1, 2, 3, 6),
		order(0, 1, 2, 3, 4),
		order(0, 1, 2, 3, 8),
		order(-1),
		order(0, 1, 3, 2),
		order(2, 0, 1, 3),
		core(3, 4, 5),
		core(11, 5, 4),
		core(11, 4, 4, 5),
		core(11, 3, 4, 5),
		core(11, 4, 5, 7),
		core(10, 4, 5),
		core(11, 4),
		core(11),
		core(11, 5),
		core(-1),
	} {
		h, keys := stale()
		cert := certificate.Certificate{Model: "register", History: certificate.Digest(h), Keys: keys}
		require.NoError(t, verify.Certificate(models.Register{}, h, cert))
		change(&h, &cert)
		err := verify.Certificate(models.Register{}, h, cert)
		require.Error(t, err)
		said.Add(fmt.Sprint("certificate ", i+1), err)
	}
	said.Equal(t, "rejected")
}

func order(ids ...int) func(*history.History, *certificate.Certificate) {
	return func(_ *history.History, c *certificate.Certificate) { c.Keys[0].Order = ids }
}

func core(cut int, ids ...int) func(*history.History, *certificate.Certificate) {
	return func(_ *history.History, c *certificate.Certificate) {
		c.Keys[1].Violation = &certificate.Violation{Cut: cut, Core: ids}
	}
}

func TestCoreMustIncludeRelevantOperations(t *testing.T) {
	h, keys := stale()
	h.Ops[4].In.Value, h.Ops[7].Invoke, h.Ops[7].In = "3", 10,
		history.Input{F: history.CAS, Key: "b", Expect: "3", Value: "5"}
	h.Ops[5].Out.Value, h.Ops[5].Invoke = "5", 11
	h.Ops[5].Complete = 12
	keys[1].Violation.Cut = 12
	cert := certificate.Certificate{Model: "register", History: certificate.Digest(h), Keys: keys}
	golden.Says(t, verify.Certificate(models.Register{}, h, cert))
}

func TestHugeCoreIsTooLarge(t *testing.T) {
	verify.BoundMemory(t, 1<<20)
	const n = 24
	h := history.History{Ops: []history.Op{{In: history.Input{F: history.Read, Key: "a"}}}}
	v := certificate.Violation{Cut: 3 * n}
	for i := range n {
		in := history.Input{F: history.Add, Key: "b", Value: history.Int(1 << i)}
		h.Ops = append(h.Ops, op(i+1, in, "", i+1, 2*n+i))
		v.Core = append(v.Core, i+1)
	}
	h.Ops = append(h.Ops, op(n+1, history.Input{F: history.Read, Key: "b"}, "-1", n+1, 3*n))
	v.Core = append(v.Core, n+1)
	cert := certificate.Certificate{Model: "counter", History: certificate.Digest(h), Keys: []certificate.Key{
		{Key: "a", Status: certificate.Valid}, {Key: "b", Status: certificate.Invalid, Violation: &v},
	}}
	err := verify.Certificate(models.Counter{}, h, cert)
	require.ErrorIs(t, err, verify.ErrTooLarge)
	golden.Says(t, err)

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, verify.CertificateContext(ended, models.Counter{}, h, cert), context.Canceled)

	cert.Keys = append(cert.Keys, certificate.Key{Key: "c"})
	require.NotErrorIs(t, verify.Certificate(models.Counter{}, h, cert), verify.ErrTooLarge)
}

func TestLongSequentialCoreIsVerified(t *testing.T) {
	const n = 2000
	var h history.History
	v := certificate.Violation{Cut: 2*n + 1}
	for i := range n {
		f := [...]history.Func{history.Acquire, history.Release}[i%2]
		h.Ops = append(h.Ops, op(i, history.Input{F: f}, "", 2*i, 2*i+1))
		v.Core = append(v.Core, i)
	}
	h.Ops = append(h.Ops, op(n, history.Input{F: history.Release}, "", 2*n, 2*n+1))
	v.Core = append(v.Core, n)
	cert := certificate.Certificate{
		Model: "mutex", History: certificate.Digest(h),
		Keys: []certificate.Key{{Status: certificate.Invalid, Violation: &v}},
	}
	require.NoError(t, verify.Certificate(models.Mutex{}, h, cert))
}

// sums is a model that the verifier has no rules for.
type sums struct{ models.Counter }

func (sums) ID() string { return "sums" }

func TestModelWithoutRulesRemovesNothing(t *testing.T) {
	h := history.History{Ops: []history.Op{op(0, read(""), "0", 0, 1), op(1, read(""), "1", 2, 3)}}
	cert := certificate.Certificate{Model: "sums", History: certificate.Digest(h), Keys: []certificate.Key{
		{Status: certificate.Invalid, Violation: &certificate.Violation{Cut: 3, Core: []int{0, 1}}},
	}}
	require.NoError(t, verify.Certificate(sums{}, h, cert))
	cert.Keys[0].Violation.Core = []int{1}
	golden.Says(t, verify.Certificate(sums{}, h, cert))
}

func BenchmarkOrder(b *testing.B) {
	for _, n := range []int{10_000, 100_000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var h history.History
			k := certificate.Key{Status: certificate.Valid}
			for i := range n {
				in, out := write("", history.Int(int64(i))), history.Absent
				if i%2 == 1 {
					in, out = read(""), history.Int(int64(i-1))
				}
				h.Ops = append(h.Ops, op(i, in, out, 2*i, 2*i+1))
				k.Order = append(k.Order, i)
			}
			cert := certificate.Certificate{
				Model: "register", History: certificate.Digest(h), Keys: []certificate.Key{k},
			}
			for b.Loop() {
				require.NoError(b, verify.Certificate(models.Register{}, h, cert))
			}
		})
	}
}
