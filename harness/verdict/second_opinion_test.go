package verdict_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/checkertest"
	"senkei/checker/linearizable/engine"
	"senkei/checker/models"
	"senkei/checker/specs"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/internal/dev/browsertest"
	"senkei/internal/run/tally"
	"senkei/workloads"
)

// passingChecker is linearizability of registers, with Senkei's checker made to pass everything.
type passingChecker struct{ checker.Keyed }

func (p passingChecker) CheckKey(_ context.Context, key string, _ history.History, _ checker.Limits) checker.Verdict {
	return checker.Verdict{Property: p.Name(), Key: key, Status: checker.Valid}
}

func (passingChecker) ModelValue() any { return models.Register{} }

func (passingChecker) AskPorcupine(context.Context, string, history.History, checker.Limits) engine.Answer {
	panic("registers have a plain model")
}

// fixedPorcupine is linearizability of registers, with Porcupine made to give one answer to everything.
type fixedPorcupine struct {
	checker.Keyed
	answer engine.Answer
}

func (fixedPorcupine) ModelValue() any { return nil }

func (p fixedPorcupine) AskPorcupine(context.Context, string, history.History, checker.Limits) engine.Answer {
	return p.answer
}

// demoRun returns a copy of a run of "senkei demo". Of its three keys, k15 has a stale read.
func demoRun(t *testing.T) record.Dir {
	dir := filepath.Join(t.TempDir(), "demo")
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/demo")))
	return record.Dir(dir)
}

// runOf returns a finished run without faults, whose only key has the given operations.
func runOf(t *testing.T, test record.Record, ops []history.Op) record.Dir {
	for i := range ops {
		ops[i].ID, ops[i].Process, ops[i].In.Key = i, history.Process(i), "k1"
		ops[i].Start = time.Duration(ops[i].Invoke) * time.Millisecond
		ops[i].End = time.Duration(min(ops[i].Complete, ops[i].Invoke+100)) * time.Millisecond
	}

	dir := record.Dir(t.TempDir())
	test.Started, test.Ended = time.Unix(1, 0), time.Unix(2, 0)
	require.NoError(t, rundir.WriteJSON(filepath.Join(string(dir), "test.json"), test))
	file, err := os.Create(dir.History())
	require.NoError(t, err)
	require.NoError(t, history.Encode(file, history.History{Ops: ops}))
	require.NoError(t, file.Close())
	return dir
}

// checkRegisters judges a run by p alone, so that no other check of a run can keep it from being valid.
func checkRegisters(t *testing.T, dir record.Dir, p checker.Property, o verdict.Options) record.Result {
	w := workloads.Register()
	w.Property = p
	r, err := verdict.Judge(t.Context(), dir, w, o)
	require.NoError(t, err)
	return r
}

func TestBothCheckersRejectTheDemo(t *testing.T) {
	dir := demoRun(t)
	r := checkRegisters(t, dir, specs.Register.Property, verdict.Options{})

	const summary = "Porcupine and Senkei's checker both reject the history, and agree on all 3 keys"
	require.Equal(t, checker.Invalid, r.Checks.Status)
	require.Equal(t, &record.SecondOpinion{Summary: summary, Keys: 3, Accepted: 2, Rejected: 1}, r.Porcupine)

	stored, err := dir.ReadResult()
	require.NoError(t, err)
	require.Equal(t, r.Porcupine, stored.Porcupine)
	for _, path := range []string{dir.Report(), dir.BugReport()} {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Contains(t, string(text), "checker both reject the history", path)
	}
}

func TestTheDemoIsNotValidIfEitherCheckerPassesEverything(t *testing.T) {
	for reason, p := range map[string]checker.Property{
		"Senkei's checker accepts the history of key k15, but Porcupine rejects it": passingChecker{specs.Register.Property},
		"Porcupine accepts the history of key k15, but Senkei's checker rejects it": fixedPorcupine{specs.Register.Property, engine.Legal},
	} {
		dir := demoRun(t)
		r := checkRegisters(t, dir, p, verdict.Options{})
		require.Equal(t, checker.Unknown, r.Checks.Status, reason)
		require.Contains(t, r.Reason, reason)
		require.Equal(t, []string{"k15"}, r.Porcupine.Disputed)
		require.Equal(t, "Porcupine and Senkei's checker disagree on k15", r.Porcupine.Summary)
		require.Equal(t, tally.Undecided, tally.OutcomeOf(r.Checks), "no other run of a hunt makes up for it")

		// The kept history is that of the key, and still shows the violation.
		path := filepath.Join(string(dir), "disputed.jsonl")
		kept, err := history.ReadFile(path)
		require.NoError(t, err)
		require.Len(t, kept.Ops, 2)
		require.Equal(t, checker.Invalid, specs.Register.Property.Check(t.Context(), kept, checker.Limits{}).Status)

		checkRegisters(t, dir, specs.Register.Property, verdict.Options{})
		require.NoFileExists(t, path, "the dispute is over")
	}
}

func TestAnUndisputedViolationOutweighsADispute(t *testing.T) {
	r := checkRegisters(t, demoRun(t), fixedPorcupine{specs.Register.Property, engine.Illegal}, verdict.Options{})

	require.Equal(t, checker.Invalid, r.Checks.Status)
	require.Equal(t, []string{"k15"}, r.BrokenKeys)
	require.ElementsMatch(t, []string{"k14", "k16"}, r.Porcupine.Disputed)
	dispute := signature.Signature{Property: "agreement with Porcupine", Symptom: signature.Undecided}
	require.True(t, r.Failures.Has(dispute), "a list of known failures must not hide it: %v", r.Failures)
}

func TestASearchAsksPorcupineOnlyAboutViolations(t *testing.T) {
	o := verdict.Options{ConfirmViolationsOnly: true}

	r := checkRegisters(t, demoRun(t), specs.Register.Property, o)
	require.Equal(t, &record.SecondOpinion{
		Summary: "Porcupine and Senkei's checker reject the only broken key", Keys: 1, Rejected: 1,
	}, r.Porcupine)

	require.Nil(t, checkRegisters(t, demoRun(t), passingChecker{specs.Register.Property}, o).Porcupine)
}

// Porcupine tries the writes in the order of their invocations, and the read needs the first of them last.
func TestOurVerdictStandsWherePorcupineCannotFinish(t *testing.T) {
	const writes = 40
	var ops []history.Op
	for i := range writes {
		in := history.Input{F: history.Write, Value: history.Value(fmt.Sprint(i))}
		ops = append(ops, history.Op{In: in, Outcome: history.OK, Invoke: i, Complete: writes + i})
	}

	for read, status := range map[history.Value]checker.Status{"0": checker.Valid, "99": checker.Invalid} {
		dir := runOf(t, record.Record{}, append(slices.Clone(ops), history.Op{
			In: history.Input{F: history.Read}, Out: history.Output{Value: read}, Outcome: history.OK,
			Invoke: 2 * writes, Complete: 2*writes + 1,
		}))
		w := workloads.Register()
		w.Timeline = nil // its search is as hopeless
		r, err := verdict.Judge(t.Context(), dir, w, verdict.Options{Limits: checker.Limits{MemoryBytes: 32 << 20}})
		require.NoError(t, err)

		require.Equal(t, status, r.Checks.Status, r.Reason)
		require.Equal(t, []string{"k1"}, r.Porcupine.Unfinished)
		require.Equal(t, "only Senkei's checker decided: Porcupine ran out of time or memory on 1 key", r.Porcupine.Summary)
	}
}

// hardKeyPorcupine is linearizability of registers, with Porcupine made to spend all its time on the demo's broken key.
type hardKeyPorcupine struct{ fixedPorcupine }

func (hardKeyPorcupine) AskPorcupine(ctx context.Context, key string, _ history.History, _ checker.Limits) engine.Answer {
	if key == "k15" {
		<-ctx.Done()
	}
	if ctx.Err() != nil {
		return engine.Undecided
	}
	return engine.Legal
}

func TestOneHardKeyDoesNotCostPorcupineTheOthers(t *testing.T) {
	r := checkRegisters(t, demoRun(t), hardKeyPorcupine{fixedPorcupine{Keyed: specs.Register.Property}}, verdict.Options{})

	require.Equal(t, checker.Invalid, r.Checks.Status)
	require.Equal(t, []string{"k15"}, r.Porcupine.Unfinished)
	require.Equal(t, 2, r.Porcupine.Accepted)
}

func TestPorcupineToleratesWhatTheStorePermits(t *testing.T) {
	const staleRead = `
		write 1  |--|
		write 2       |--|
		read = 1           |--|
		read = 2                |--|`

	r := checkRegisters(t, runOf(t, record.Record{Test: record.Test{StaleReads: true}}, checkertest.Draw(staleRead)),
		specs.Register.Property, verdict.Options{})
	require.Equal(t, checker.Valid, r.Checks.Status, r.Reason)
	require.Equal(t, "Porcupine and Senkei's checker agree on the only key", r.Porcupine.Summary)

	r = checkRegisters(t, runOf(t, record.Record{Test: record.Test{PromisedModel: "sequential"}}, checkertest.Draw(staleRead)),
		specs.Register.Property, verdict.Options{})
	require.Equal(t, checker.Unknown, r.Checks.Status, r.Reason)
	require.Contains(t, r.Reason, "which this run did not test", "no process reads its own write")
	require.Nil(t, r.Porcupine, "it cannot judge sequential consistency")
}

// staleReadAfter returns pairs of a write and its read, with a stale read after the given number of them.
func staleReadAfter(pairs int) (ops []history.Op) {
	add := func(in history.Input, out history.Value) {
		at := 2 * len(ops)
		ops = append(ops, history.Op{In: in, Out: history.Output{Value: out}, Outcome: history.OK, Invoke: at, Complete: at + 1})
	}
	for i := range 2 * pairs {
		value := history.Value(fmt.Sprint(i))
		add(history.Input{F: history.Write, Value: value}, history.Absent)
		if i == pairs {
			add(history.Input{F: history.Read}, history.Value(fmt.Sprint(i-1)))
		}
		add(history.Input{F: history.Read}, value)
	}
	return ops
}

func TestPorcupinesPictureOpensAtTheViolation(t *testing.T) {
	browser := browsertest.Start(t)

	refusedWrite := staleReadAfter(1)[:2]
	refusedWrite[0].Outcome = history.Failed
	lostWrite := append(staleReadAfter(100)[:200], history.Op{
		In: history.Input{F: history.Read}, Outcome: history.OK, Invoke: 5000, Complete: 5001,
	})
	for _, ops := range [][]history.Op{refusedWrite, lostWrite, staleReadAfter(1500)} {
		for _, w := range []workloads.Workload{workloads.Register(), workloads.Delete()} {
			dir := runOf(t, record.Record{}, ops)
			_, err := verdict.Judge(t.Context(), dir, w, verdict.Options{})
			require.NoError(t, err)

			report := browsertest.Open(t, browser, dir.Report(), ".finding")
			require.True(t, browsertest.Eval[bool](report, `!!document.querySelector('.finding a[href="./timeline.html"]')`))

			picture := browsertest.Open(t, browser, dir.Timeline(), "#canvas svg")
			picture.Until(`[...document.querySelectorAll('.linearization-invalid.linearization-point')].some(point => {
				const box = point.getBoundingClientRect()
				return box.height > 0 && box.left >= 0 && box.right <= innerWidth && box.top >= 0 && box.bottom <= innerHeight
			})`)
			require.Regexp(t, `read of k1 = .*\d s – `, browsertest.Eval[string](picture, `document.querySelector('.culprit').parentNode.textContent`))
			require.Regexp(t, `process \d+.*write of`, browsertest.Eval[string](picture, `document.querySelector('#canvas svg').textContent`))
		}
	}
}
