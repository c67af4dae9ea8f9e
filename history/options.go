package history

import (
	"errors"

	"senkei/history/instant"
)

// Options controls how a history is read. It supplies information that the file itself lacks.
type Options struct {
	Order Order
	// Unit is the unit of numeric timestamps. If it is zero (instant.Detect), the reader infers the unit from
	// the timestamps.
	Unit instant.Unit
	// Paired declares that all values of a JSON history are [key, value] pairs, as jepsen.independent writes
	// them. If Paired is false, Decode still detects such pairs from unambiguous operations, such as a read
	// invoked with [3, null]. Package edn has its own setting, edn.Options.Keyed.
	Paired bool
	// Functions maps a file's function names to Funcs, such as "put" to Write.
	Functions map[string]Func
	// Set Begun if the store already held data when the history started, that is, if the user gave initial
	// values. It changes how the file is parsed in two ways:
	//   - In a table such as a CSV file, a result of "" is no longer taken to mean "not found", because "" may
	//     be an initial value.
	//   - A log whose offsets start above 0 is renumbered only if Gaps is set, because the log may already have
	//     held entries.
	Begun bool
	// Gaps declares that the offsets of a log may start at any number and may skip numbers. The reader then
	// renumbers the offsets consecutively from 0.
	//
	// If Gaps is false, the reader renumbers them only if the history itself shows that the store skips
	// offsets or starts above 0.
	Gaps bool
	// SizeBytes is the size of the input, or 0 if that is unknown. The reader uses it to preallocate memory.
	SizeBytes int64
	// If the Each callback is set, the reader streams the history. It passes each operation to the callback
	// as soon as the operation completes, and the returned History has no Ops. Operations that never complete
	// are passed after the last event. The Op is valid only during the call.
	//
	// Reading fails with ErrNotStreamed if the file cannot be streamed. That happens, for example, if its
	// events need sorting, or if its clients have names instead of numbers.
	Each func(*Op) error
	// The Lines map lets the caller look up the line numbers of selected operations. Before reading, the
	// caller adds each operation's Op.ID as a key. The reader then sets the key's value to the line of the
	// operation's invocation.
	Lines map[int]int
	// Origins, if set, makes the reader record the line numbers of each operation in History.Origins.
	Origins bool
	// Untimed, if set, makes the reader accept a file that records only the completions of transactions.
	// Without the invocations, such a file has no real-time order. See History.Untimed.
	Untimed bool
	// Ignore names fields, columns and functions of skipped events that the user declares irrelevant.
	Ignore []string
}

// ErrNotStreamed is returned if Options.Each is set but the history must be read as a whole.
var ErrNotStreamed = errors.New("this history has to be read as a whole")

// Order selects how the events of a file are ordered.
type Order uint8

// The supported orders. AsIs is the order of the file.
const (
	AsIs    Order = iota
	ByIndex       // sorted by the index field, which every event must have
	ByTime        // sorted by time, for files that join the separate logs of several clients
)
