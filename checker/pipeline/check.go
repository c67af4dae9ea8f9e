// Package pipeline checks a history from start to finish, and is the only code path that does so. It reads
// the history, chooses the property from the content, checks it within one budget of time and memory, and
// writes every output from a single Result. A recorded run has checks and files of its own; see [OpenRun].
//
// A long history is streamed, and read again if an explanation needs line numbers or all operations at once.
// Start at [Check].
package pipeline

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/isolation"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/output"
)

// ErrUnreported means that the time ran out before the report was made.
var ErrUnreported = errors.New("the report was not written")

// UsageError is an error that the user can avoid by passing other arguments.
type UsageError struct{ error }

func usagef(format string, args ...any) error { return UsageError{fmt.Errorf(format, args...)} }

// Request says how to judge a history, and which outputs to write.
type Request struct {
	Read ReadOptions
	// Property is the property to check. If it is nil, the property is derived from the fields Model, Level
	// and Initial.
	//
	// If Model is empty too, the history's content decides. A history of transactions is checked against
	// isolation levels. Any other history is checked against the register model.
	Property     checker.Property
	Model, Level string
	Initial      history.Initial
	// Watched admits lasting watches beside the registers, and checks them. It takes the place of Model.
	Watched bool
	// Settle is how long the replicas may take to converge after the last update. It applies only if the
	// Model field names an eventually consistent model.
	Settle time.Duration
	// Limits bounds the resources of the check, except for time: the context sets the time limit. For a
	// history of transactions, the default memory limit grows with the size of the history.
	Limits checker.Limits

	Report, Certificate output.File
	// RenderReport writes the page that goes into the file Report. It must be set if that file is.
	RenderReport func(io.Writer, *Result) error
	// If Evidence is set and an isolation level is violated, Result.Verdict includes the operations that show
	// the violation. Finding those operations requires a second read of the file.
	Evidence bool
}

// Result is the outcome of a check. The caller must close it.
type Result struct {
	*Input
	Verdict  checker.Verdict
	Model    string // the name of the model, or of the kind of transactions
	Counts   history.Counts
	Duration time.Duration // the history's duration; 0 if it was read only into Input.Transactions
	// Levels is set if transactions were judged by isolation levels.
	Levels *isolation.Result
	// Consistency says which weaker consistency models the history still satisfies. It is set only for a
	// history of registers that is not linearizable; see [Input.WeakerModels].
	Consistency *consistency.Result
	// The Reservation field is a warning that a Valid verdict may be wrong, because the parser skipped a part
	// of the file that could have changed it. It is a phrase for the user that begins with "Senkei ignored", or
	// "" if there is nothing to warn about.
	Reservation string
	// MayLackInitial is set if the violation may only show that an object did not begin empty. The verdict advises
	// --initial unless the request had a Property, which brings its own initial values.
	MayLackInitial bool
	// Unwritten is the error, if any, that prevented writing the report or the certificate. Such an error
	// does not affect the verdict.
	Unwritten error

	initial string // describes the initial state; "" for the model's default
	proof   *Proof
}

// Check judges the history at path, which may be a pipe or Stdin, and writes the outputs.
func Check(ctx context.Context, path string, req Request) (*Result, error) {
	plan, err := req.plan()
	if err != nil {
		return nil, err
	}
	in, err := Read(ctx, path, plan.Read)
	if err != nil {
		return nil, err
	}
	return plan.run(ctx, in)
}

// CheckHistory is Check for a history in memory.
func CheckHistory(ctx context.Context, h history.History, req Request) (*Result, error) {
	plan, err := req.plan()
	if err != nil {
		return nil, err
	}
	in := &Input{options: plan.Read}
	in.hold(h)
	return plan.run(ctx, in)
}

// run judges an input, and writes the report and the certificate. If it returns an error, it has closed the input.
func (p plan) run(ctx context.Context, in *Input) (*Result, error) {
	r := &Result{Input: in, initial: p.describeInitial()}
	if in.Transactions != nil && p.Report.Path != "" { // the report needs the history as ordinary operations too
		whole, err := r.Whole(ctx)
		if err != nil {
			return nil, errors.Join(err, in.Close())
		}
		r.Ops = parallel.Hold(whole)
		r.Duration = lengthOf(r.Ops)
	}

	budget := p.memoryBudget(in)
	p.Limits.MemoryBytes = budget.Bytes
	ctx, release := budget.Begin(ctx)
	defer release()

	var err error
	switch {
	case in.Transactions != nil:
		err = p.checkLevels(ctx, r)
	case p.Level != "":
		err = usagef("%s holds no transactions that --level could check; `senkei help transactions` has the formats",
			in.source.name)
	default:
		err = p.checkOperations(ctx, r)
	}
	undecided := err == nil && r.Verdict.Status == checker.Unknown
	if undecided && p.Property == nil && errors.Is(parallel.Ended(ctx), parallel.ErrInterrupted) {
		err = parallel.ErrInterrupted
	}
	if refused, ok := err.(UsageError); ok && len(in.Notes) > 0 { // a note may name the cause
		err = usagef("%w\nnote: %s", refused, strings.Join(in.Notes, "\nnote: "))
	}
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}

	p.conclude(ctx, r)
	r.Unwritten = errors.Join(r.Unwritten, p.writeReport(ctx, r))
	return r, nil
}

// conclude adds the reservations and notes to the verdict of r, and writes its certificate.
func (p plan) conclude(ctx context.Context, r *Result) {
	if ignored := r.Account.Decisive(); len(ignored) > 0 && r.Verdict.Status == checker.Valid {
		r.Reservation = "Senkei ignored " + listIgnored(ignored)
		r.Verdict.Summary += ", but " + r.Reservation
	}
	if r.Ops != nil && r.Levels == nil {
		r.Notes = slices.Concat(r.Notes, r.Ops.Evidence.Warnings())
	}
	if r.proof != nil {
		r.Notes = slices.Concat(r.Notes, r.proof.Notes)
		r.Unwritten = r.proof.Write(ctx, p.Certificate)
	}
	if r.Levels != nil {
		r.Levels.Notes = r.Notes
	}
}

// memoryBudget returns the budget for checking an input.
func (p plan) memoryBudget(in *Input) parallel.MemoryBudget {
	b := parallel.MemoryBudget{Bytes: p.Limits.MemoryBytes, FewPointers: in.Transactions != nil}
	if b.FewPointers && b.Bytes == 0 {
		b.Bytes = max(checker.DefaultMemoryBytes, defaultBytesPerOp*int64(len(in.Transactions.Ops)))
	}
	return b
}

func (p plan) writesReport() bool { return p.Report.Path != "" || p.isRun }

// searchBudget returns the context for finding and explaining the verdict.
//
// One slow key or isolation level can use up all the time that the search gets, which would leave none for
// writing a certificate or a report. So if either was requested, the search gets only 80% of the remaining
// time.
func (p plan) searchBudget(ctx context.Context) (context.Context, context.CancelFunc) {
	if p.Certificate.Path == "" && !p.writesReport() {
		return ctx, func() {}
	}
	return parallel.WithTimeShare(ctx, 80)
}

// certificateBudget returns the context for making and verifying the proof that --certificate asks for. If an
// HTML report must be written afterwards, half of the remaining time is saved for the report.
func (p plan) certificateBudget(ctx context.Context) (budget context.Context, release func()) {
	stop := func() {}
	if p.writesReport() {
		ctx, stop = parallel.WithTimeShare(ctx, 50)
	}
	budget, unguard := parallel.GuardMemory(ctx, p.Limits)
	return budget, func() {
		unguard()
		stop()
	}
}

// writeReport writes the HTML report of a history file, if one was requested.
func (p plan) writeReport(ctx context.Context, r *Result) error {
	if p.Report.Path == "" {
		return nil
	}
	page, err := Render(ctx, func(w io.Writer) error { return errors.Join(p.RenderReport(w, r), r.Ops.Err()) })
	if err != nil {
		return fmt.Errorf("%s: %w", p.Report.Path, err)
	}
	return p.Report.Write(context.WithoutCancel(ctx), output.Bytes(page))
}

// Render returns the page that write produces. A page is needed even if the search used up its time, so write
// may run until the check's hard deadline. If that passes, or memory runs out, Render abandons write and
// returns ErrUnreported.
func Render(ctx context.Context, write func(io.Writer) error) ([]byte, error) {
	ctx, stop := parallel.UntilHardDeadline(ctx)
	defer stop()
	ctx, release := parallel.GuardMemory(ctx, checker.Limits{})
	defer release()
	var page bytes.Buffer
	err, done := parallel.Await(ctx, func() error { return write(&page) })
	if !done {
		return nil, fmt.Errorf("%w: %s", ErrUnreported, parallel.Exhausted(ctx))
	}
	return page.Bytes(), err
}

// checkOperations checks the operations against a model or a property, and fills in r. After a violation, it also looks
// for details that help the user: line numbers, weaker models that hold, and a hint. These details never change the
// verdict.
func (p plan) checkOperations(ctx context.Context, r *Result) error {
	// The model key-value gives the same verdict, and rarely needs a search for it.
	if p.spec.ID == specs.Register.ID && p.Property == nil && r.hasDeletes {
		p.spec, r.DeletesAreApart = specs.KV, true
	}
	property, err := p.propertyOf(r.Input)
	if err != nil {
		return err
	}
	h := r.Ops
	if _, byLevel := isolation.LevelOf(property); h.Untimed && !byLevel {
		return usagef("%s does not say when its transactions began, so no model can check it; use --level",
			r.source.name)
	}
	search, stop := p.searchBudget(ctx)
	defer stop()
	if p.spec.ID == specs.Bank.ID {
		notes, _ := parallel.Await(search, func() []string { return noteOverdraft(h) })
		r.Notes = append(slices.Clip(r.Notes), notes...)
	}
	r.Model, r.Counts, r.Duration = p.spec.ID, h.Evidence.Counts, lengthOf(h)
	guarded, release := parallel.GuardMemory(search, p.Limits)
	v := explainDirtyReads(guarded, h, property, h.Check(guarded, property, p.Limits))
	if p.Watched {
		v = withWatches(guarded, h, v, p.Limits)
	}
	release()
	if simpler := violation.Simpler(v, h.Faults); len(simpler) > 0 {
		v = simpler[0]
	}
	v = r.doubtIfKeyIgnored(v)
	r.Verdict = h.Evidence.DowngradeIfVacuous(property, v)
	doubt := r.DoubtAboutViolations()
	if p.mayBeExplainedByLostEnd(r.Input, property, v) {
		doubt = unprovedViolation
	}
	if v.Status == checker.Invalid && doubt != "" {
		v = checker.Verdict{Property: v.Property, Summary: checker.SummaryUnknown, Reason: doubt}
		r.Verdict = v
	}
	p.reportRevisions(search, r)
	p.certify(ctx, r, property, v)
	if v.Status != checker.Invalid {
		return nil
	}
	if p.Report.Path == "" { // no later stage needs the reserved time
		search = ctx
	}
	return p.addDetails(search, r, property, v)
}

// explainDirtyReads improves the explanation of the violation v if dirty reads may have caused it; see
// [parallel.History.ExplainDirtyReads]. It returns v unchanged if the time runs out.
func explainDirtyReads(ctx context.Context, h *parallel.History, p checker.Property, v checker.Verdict) checker.Verdict {
	if v.Status != checker.Invalid {
		return v
	}
	explained, done := parallel.Await(ctx, func() checker.Verdict { return h.ExplainDirtyReads(p, v, h.Lookup()) })
	if !done {
		return v
	}
	return explained
}

// addDetails adds optional details about a violation to r: line numbers, the weaker consistency models that
// the history satisfies, and a hint about a likely recording mistake.
//
// Some details need the whole history in memory, which may mean reading the file again. A detail is skipped
// if that work does not fit in the time or memory limit.
func (p plan) addDetails(ctx context.Context, r *Result, property checker.Property, v checker.Verdict) (err error) {
	ctx, release := parallel.GuardMemory(ctx, p.Limits)
	defer release()
	r.Ops.Illustrate(ctx, v)
	p.addSentences(ctx, r, property, v)
	r.addLines(ctx, v)
	r.Notes = slices.Concat(r.Notes, noteKnossos(r, v))
	if !r.Ops.InMemory() && !canHold(r.Counts, p.Limits) {
		return nil
	}
	if !r.Account.IsTruncated() { // the lost end may violate any model
		r.Consistency, err = r.WeakerModels(ctx, property, v, p.Limits)
	}
	if err != nil || p.Property != nil {
		return err
	}
	whole, ok, err := r.wholeIfAffordable(ctx)
	if !ok || ctx.Err() != nil || !canHold(r.Counts, p.Limits) { // findHint needs room for a copy of the history
		return err
	}
	hint, _ := parallel.Await(ctx, func() string { return findHint(ctx, whole, p.spec.ID, property, p.Limits) })
	if hint != "" {
		r.Notes = append(slices.Clip(r.Notes), hint)
	}
	return nil
}

// WeakerModels checks a non-linearizable history of registers against the weaker consistency models. It returns nil for
// any other history, or if the budget runs out before there is a result.
func (in *Input) WeakerModels(
	ctx context.Context, p checker.Property, v checker.Verdict, lim checker.Limits,
) (*consistency.Result, error) {
	mayApply := in.DeletesAreApart || consistency.Applies(in.Ops.History)
	if v.Status != checker.Invalid || !mayApply {
		return nil, nil
	}
	h, ok, err := in.wholeIfAffordable(ctx)
	if in.DeletesAreApart {
		h.Ops = withoutDeletedKeys(h.Ops)
		broken := checker.BrokenKeys(v)
		ok = ok && slices.ContainsFunc(h.Ops, func(op history.Op) bool { return slices.Contains(broken, op.In.Key) })
	}
	if !ok || !consistency.Applies(h) {
		return nil, err
	}

	ctx, release := parallel.GuardMemory(ctx, lim)
	defer release()
	weaker, _ := parallel.Await(ctx, func() *consistency.Result {
		judged := consistency.Check(ctx, h, checker.InitialOf(p), v, lim)
		final := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.Start >= in.MainPhase })
		if final > 0 {
			judged = judged.TestedBy(h.Ops[:final])
		}
		judged.OmitsDeletedKeys = in.DeletesAreApart
		return &judged
	})
	return weaker, nil
}

// withoutDeletedKeys returns the operations on the keys that got no delete.
func withoutDeletedKeys(ops []history.Op) []history.Op {
	isDeleted := map[string]bool{}
	for _, op := range ops {
		if op.In.F == history.Delete {
			isDeleted[op.In.Key] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return isDeleted[op.In.Key] })
}

// Title returns the name of the history in a report.
func (r *Result) Title() string { return r.source.title() }

// WithCollectorControl lets checks tune the garbage collector so that they stay within their memory limit. The tuning
// affects the whole process, so a main program may call this, but a library must not.
func WithCollectorControl(ctx context.Context) context.Context {
	return parallel.WithCollectorControl(ctx)
}
