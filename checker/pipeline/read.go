package pipeline

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/history/formats"
	"senkei/history/txn"
)

// This file reads a history into an Input. A short history is loaded into memory. A long history is read as a
// stream, and packed by key into a spill.Store (see parallel.Spill). The choice must never change a
// verdict.

const (
	// StreamAbove is a file size in bytes. A larger history file is not loaded whole, but read as a stream
	// (see parallel.Spill).
	//
	// The threshold is for JSON Lines files. For other formats, formats.Weight estimates the equivalent size.
	StreamAbove = 64 << 20
	// rereadMax limits optional work on large files. Hints (see findHint) and checks of weaker consistency
	// models need the whole history in memory, so a file that was streamed must be read again for them. They
	// are skipped if the file is larger than rereadMax bytes.
	//
	// As with StreamAbove, the size of a compressed file or a table is first converted with formats.Weight.
	rereadMax = 8 * StreamAbove
)

// ReadOptions say how to read a history file. They also decide whether the history is kept in memory or
// streamed, which affects speed and memory use, but never the verdict.
type ReadOptions struct {
	formats.Options
	// Operations forces the history to be read into Input.Ops. By default, a file that holds only
	// transactions is read into Input.Transactions, which is more compact.
	Operations bool
	// Hold keeps all operations in memory, however many there are.
	Hold bool
	// StreamAbove, if not 0, overrides the package's StreamAbove constant.
	StreamAbove int64
	// Prepare may change each operation before it is stored. It may be nil.
	Prepare func(*history.Op)
	// The Admit hook is called for each operation. It returns an error if the property cannot check that
	// operation. The hook may be nil.
	Admit func(*history.Op) error
}

// Input is a history that was read. At least one of Ops and Transactions is set.
type Input struct {
	Ops *parallel.History
	// Transactions holds the history in a compact form if the file contains only transactions. It is nil if
	// ReadOptions.Operations was set.
	Transactions *txn.History
	Account      formats.Account // zero if the history was given in memory
	Notes        []string
	// MainPhase is the length of a run's main phase, or 0 for a file. Only that phase tests the weaker models.
	MainPhase time.Duration
	// DeletesAreApart restricts the weaker models to the keys without deletes. They could not tell whether an empty key
	// is new or deleted.
	DeletesAreApart bool

	source     source // zero if the history was given in memory
	file       *formats.File
	options    ReadOptions
	whole      *history.History // caches the result of Input.Whole for a streamed history
	hasDeletes bool
	// admitErr is the error that ReadOptions.Admit returned for an operation, and refusedID is that operation's
	// ID. If Admit refused several operations, these fields describe the one with the lowest ID.
	admitErr  error
	refusedID int
	revisions int // number of operations that returned a revision
}

// Read opens and reads the history at path, which may be a pipe or Stdin. The caller must close the result.
func Read(ctx context.Context, path string, o ReadOptions) (*Input, error) {
	src, err := openSource(ctx, path)
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(src.path); err == nil {
		parallel.GaugeOf(ctx).Size.Store(info.Size())
	}
	in, err := parallel.RunWithContext(ctx, func() (*Input, error) {
		if o.shouldStream(src.path) {
			in, err := load(ctx, src, o, true)
			if !errors.Is(err, history.ErrNotStreamed) {
				return in, err
			}
		}
		return load(ctx, src, o, false)
	})
	if err == nil {
		return in, nil
	}
	_ = src.close() // the earlier error is more useful
	if unreadable, ok := errors.AsType[*fs.PathError](err); ok && unreadable.Path == path {
		return nil, UsageError{err}
	}
	return nil, src.rename(err)
}

func (o ReadOptions) shouldStream(path string) bool {
	return !o.Hold && formats.Weight(path) > cmp.Or(o.StreamAbove, StreamAbove)
}

// load makes one attempt to read the history in src. If stream is true, it tries to read the file as a
// stream and pack the operations by key (see parallel.Spill). Otherwise it loads all operations into memory.
func load(ctx context.Context, src source, o ReadOptions, stream bool) (*Input, error) {
	in := &Input{source: src, options: o}
	gauge := parallel.GaugeOf(ctx)
	format := o.Options
	// Report progress, capped at the file's size. Package formats reads the beginning of a file more than
	// once, so the count of bytes read could otherwise exceed that size.
	format.Read = func(bytes int) { gauge.Read.Store(min(gauge.Read.Load()+int64(bytes), gauge.Size.Load())) }
	format.Context = ctx
	gauge.Read.Store(0)
	read := formats.All().Load
	if o.Operations {
		read = formats.All().LoadOperations
	}
	var err, spillErr error
	if stream {
		in.Ops, err = parallel.Spill(func(put func(*history.Op) error) (history.History, error) {
			format.Each = func(op *history.Op) error {
				in.accept(op)
				spillErr = put(op)
				return spillErr
			}
			in.file, err = read(src.path, format)
			if err != nil {
				return history.History{}, err
			}
			return in.file.History, nil
		})
		if err != nil {
			// Report a parse error as ErrNotStreamed, so that [Read] tries again without streaming. With the
			// whole file in memory, the parser can repair some errors and explain others better.
			return nil, cmp.Or(parallel.Ended(ctx), spillErr, history.ErrNotStreamed)
		}
	} else if in.file, err = read(src.path, format); err != nil {
		return nil, cmp.Or(parallel.Ended(ctx), err)
	}
	// Find out whether the parser really streamed the history. It may ignore the request to stream, and load
	// the whole file into memory instead. Transactions are never streamed.
	if streamed := stream && in.file.Transactions == nil && len(in.file.History.Ops) == 0; !streamed {
		in.Ops = nil // nothing was streamed into it, so it needs no Close
		if o.Operations || in.file.Transactions == nil {
			in.hold(in.file.History)
		} else {
			in.Transactions = in.file.Transactions
		}
	}
	in.Account = in.file.Account
	in.Notes = slices.Concat(in.Account.Notes, adviceOnIgnoredParts(in.Account))
	return in, nil
}

// adviceOnIgnoredParts returns a note for each part of the file that the parser skipped but that could change
// the verdict, such as an unknown column. The note tells the user what to do about it.
func adviceOnIgnoredParts(a formats.Account) (notes []string) {
	for _, part := range a.Decisive() {
		// Some skipped parts have no remedy, such as the cut-off end of a file. The parser has already
		// reported those in a.Notes, and we have no advice to add.
		if part.Remedy != "" {
			notes = append(notes, part.String())
		}
	}
	return notes
}

// hold runs the Prepare and Admit hooks on each operation of h, and then keeps h in memory as the input's
// history.
func (in *Input) hold(h history.History) {
	for i := range h.Ops {
		in.accept(&h.Ops[i])
	}
	in.Ops, in.Notes = parallel.Hold(h), h.Notes
}

// accept runs the hooks ReadOptions.Prepare and ReadOptions.Admit on an operation. It stores any error from
// the Admit hook in in.admitErr.
//
// If several operations are rejected, the error for the lowest ID is kept. That is not always the first error
// to occur, because a stream yields operations in order of completion, not in order of ID.
func (in *Input) accept(op *history.Op) {
	if in.options.Prepare != nil {
		in.options.Prepare(op)
	}
	if op.Out.Revision != 0 {
		in.revisions++
	}
	in.hasDeletes = in.hasDeletes || op.In.F == history.Delete
	refusedEarlier := in.admitErr != nil && op.ID > in.refusedID
	if in.options.Admit == nil || refusedEarlier {
		return
	}
	if err := in.options.Admit(op); err != nil {
		in.admitErr, in.refusedID = err, op.ID
	}
}

// Close releases the temporary files of the input.
func (in *Input) Close() error {
	if in.Ops == nil {
		return in.source.close()
	}
	return errors.Join(in.Ops.Close(), in.source.close())
}

// Whole returns the history with all its operations. If the operations are not in memory, it reads the source again.
func (in *Input) Whole(ctx context.Context) (history.History, error) {
	if in.Ops != nil && in.Ops.InMemory() {
		return in.Ops.History, nil
	}
	if in.whole == nil {
		h, err := parallel.RunWithContext(ctx, func() (history.History, error) {
			if in.Transactions != nil {
				return in.file.Operations()
			}
			again, err := load(parallel.WithoutGauge(ctx), in.source, in.options, false)
			if err != nil {
				return history.History{}, err
			}
			return again.Ops.History, nil
		})
		if err != nil {
			return h, in.source.rename(cmp.Or(parallel.Ended(ctx), err))
		}
		in.whole = &h
	}
	return *in.whole, nil
}

// heldBytesPerOp is roughly the most memory that an operation takes while a history is read into memory.
const heldBytesPerOp = 400

// canHold reports whether a history with the given operation counts would fit within the memory limit. Call
// it before loading or copying a history. The operations are allocated all at once, so parallel.GuardMemory
// would notice the excess too late.
func canHold(counts history.Counts, lim checker.Limits) bool {
	return int64(counts.Total())*heldBytesPerOp <= cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
}

// wholeIfAffordable is like Whole, for optional work that only adds detail to a verdict. It reports false if the file
// is too long, or if the time runs out.
func (in *Input) wholeIfAffordable(ctx context.Context) (h history.History, ok bool, err error) {
	if !in.Ops.InMemory() && formats.Weight(in.source.path) > rereadMax {
		return h, false, nil
	}
	h, err = in.Whole(ctx)
	if err != nil && ctx.Err() != nil {
		return h, false, nil
	}
	return h, err == nil, err
}

// rereadTransactionsMax is the most transactions that are read again only to see their errors and times.
const rereadTransactionsMax = 200_000

// MissingEvidence explains why the history is too weak to prove anything about the model, and what to do about
// it. It returns "" if the history has enough evidence. See parallel.Evidence.Missing.
func (in *Input) MissingEvidence(ctx context.Context, model string) (string, error) {
	var evidence parallel.Evidence
	if in.Transactions == nil {
		evidence = in.Ops.Evidence
	} else if !evidence.AddTransactions(in.Transactions) && len(in.Transactions.Txns) <= rereadTransactionsMax {
		whole, err := in.Whole(ctx)
		if err != nil {
			return "", err
		}
		evidence = parallel.Hold(whole).Evidence
	}
	reason, remedy := evidence.Missing(model)
	if remedy != "" {
		reason += ". " + remedy.Advice()
	}
	return reason, nil
}

// addLines annotates a violation with the line number at which each of its operations begins.
func (in *Input) addLines(ctx context.Context, v checker.Verdict) {
	core := checker.CoreOf(v.Evidence)
	if core == nil || in.file == nil {
		return
	}
	if len(in.Ops.Origins) == 0 {
		FindLines(ctx, in.source.path, in.options.Options, v)
		return
	}
	core.Lines = map[int]int{}
	for _, op := range slices.Concat(core.Ops, core.Named, violation.Listed(core), []history.Op{core.Culprit}) {
		if op.ID >= 0 && in.Ops.Origins[op.ID].InvokeLine > 0 {
			core.Lines[op.ID] = in.Ops.Origins[op.ID].InvokeLine
		}
	}
}

// FindLines looks up the operations of a violation in the file at path, and records in v the line on which
// each one begins. If the file cannot be read, the line numbers stay unknown.
//
// It has to read the file again. Line numbers are not kept from the first read, because they would cost
// memory in every check.
func FindLines(ctx context.Context, path string, o formats.Options, v checker.Verdict) {
	core := checker.CoreOf(v.Evidence)
	info, err := os.Stat(path)
	if core == nil || err != nil || !info.Mode().IsRegular() {
		return
	}
	lines, err := parallel.RunWithContext(ctx, func() (map[int]int, error) {
		o.Context, o.Read, o.Lines = ctx, nil, map[int]int{core.Culprit.ID: 0}
		for _, op := range slices.Concat(core.Ops, core.Named, violation.Listed(core)) {
			o.Lines[op.ID] = 0
		}
		o.Each = func(*history.Op) error { return nil }
		_, err := formats.All().ReadFile(path, o)
		if err != nil { // the file cannot be streamed, so read it as a whole
			o.Each = nil
			_, err = formats.All().ReadFile(path, o)
		}
		return o.Lines, err
	})
	if err == nil {
		maps.DeleteFunc(lines, func(_, line int) bool { return line == 0 })
		core.Lines = lines
	}
}
