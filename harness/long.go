package harness

import (
	"context"
	"errors"
	"iter"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/history/formats"
)

// From this size on a history is judged without being held, see formats.Weight. Weaker models, which
// need it whole, are tried up to a file of heldTimes as much.
const (
	longBytes = 64 << 20
	heldTimes = 8
)

// IsLong reports whether JudgeLong is for the history file at path.
func IsLong(path string) bool { return isLong(path, 1) }

// isLong reports whether the file at path weighs more than times × longBytes.
func isLong(path string, times int64) bool {
	return formats.Weight(path) > times*longBytes
}

// ErrNotLong says that a file has to be judged as a whole after all: because of what is wrong
// with it, or because it is not written in the order of its events.
var ErrNotLong = errors.New("the history has to be judged as a whole")

// shelve reads the history file at path, of any length: its operations are packed by key as they
// are read, and a key is unpacked when it is asked for. So memory follows the number of keys,
// and the length of those that are in hand.
func shelve(ctx context.Context, path string, o formats.Options, admit func(*history.Op) error) (k *kept, err error) {
	shelf := history.NewShelf("")
	k = &kept{by: shelf, shelf: shelf, gone: map[string]bool{}}
	defer func() {
		if err != nil {
			err = errors.Join(err, shelf.Close())
		}
	}()
	var drawn part
	var broken error
	o.Each = func(op *history.Op) error {
		if err := ended(ctx); err != nil {
			return err
		}
		if err := admit(op); err != nil {
			return ErrNotLong
		}
		k.count(op)
		drawn.put(op)
		broken = shelf.Put(op)
		return broken
	}
	h, err := formats.All().ReadFile(path, o)
	switch {
	case broken != nil:
		return nil, broken
	case ctx.Err() != nil:
		return nil, ended(ctx)
	case err != nil:
		return nil, ErrNotLong
	}
	k.History = h
	k.Notes = append(k.Notes, history.NoteKeys(slices.Values(shelf.Keys()))...)
	k.History.Ops = inOrder(drawn.ops)
	return k, nil
}

// JudgeLong judges the history file at path, of any length, without holding it, unless weaker
// models are to be tried, which need it whole. Then it calls with, where that is not nil: with all
// operations by key, and with a history that has the faults, the leaders, the notes and some of
// the operations.
func JudgeLong(ctx context.Context, path string, o formats.Options, p checker.Keyed, admit func(*history.Op) error, lim checker.Limits,
	with func(r Result, h history.History, all iter.Seq2[string, []history.Op]) error,
) (r Result, notes []string, err error) {
	k, err := shelve(ctx, path, o, admit)
	if err != nil {
		return Result{}, nil, err
	}
	defer func() { err = errors.Join(err, k.close()) }()
	read := func() (history.History, error) { return formats.All().ReadFile(path, o) }
	if r, err = k.judgeAlone(ctx, path, read, p, lim); err != nil {
		return Result{}, nil, err
	}
	FindLines(ctx, path, o, r.Checks)
	if with == nil {
		return r, k.Notes, nil
	}
	k.show(checker.CoreOf(r.Checks.Evidence))
	return r, k.Notes, errors.Join(with(r, k.History, k.all()), k.broken)
}
