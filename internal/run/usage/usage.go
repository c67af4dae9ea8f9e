// Package usage marks the errors that a user can fix by changing the command line. The senkei command exits with
// 254 on such an error, and points to its help.
package usage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"senkei/harness/record/rundir"
)

// Error is a mistake in a command's arguments, or in a file that the arguments name. It makes the senkei
// command exit with code 254.
//
// It deliberately has no Unwrap method. The command chooses its exit code with errors.Is and errors.As, so a
// visible inner error could select a different code.
type Error struct{ error }

// Wrap marks err, which must not be nil, as a usage error.
func Wrap(err error) error { return Error{err} }

// Errorf formats a usage error.
func Errorf(format string, args ...any) error { return Error{fmt.Errorf(format, args...)} }

// ReadFile opens a file that was named on the command line, and parses it with the function "read". Every error
// that it returns is a usage error.
//
// wanted describes the expected file, such as "a saved plan". It becomes a hint if the file cannot be read:
//
//	open x.json: no such file or directory; name a saved plan
func ReadFile[T any](path, wanted string, read func(io.Reader) (T, error)) (T, error) {
	value, err := rundir.ReadFile(path, read)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return value, Errorf("%w; name %s", err, wanted)
	}
	if err != nil {
		return value, Wrap(err)
	}
	return value, nil
}
