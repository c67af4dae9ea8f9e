package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"senkei/internal/run/usage"
)

// Exit codes. A command exits with 0 if the verdict is valid, or if a certificate is verified. The codes are part of
// Senkei's public interface and must not change.
const (
	ExitInvalid      = 1   // a violation was found, or a certificate is rejected
	ExitUnknown      = 2   // no verdict was reached
	ExitOutputClosed = 141 // nobody reads the output any more; a shell shows this code after SIGPIPE
	ExitDiskFull     = 253 // a full disk ended a run early; its history so far is kept
	ExitUsage        = 254 // bad arguments or a malformed input file
	ExitFailed       = 255 // the harness itself failed
)

// ExitStatus is an error that carries only an exit code. A command returns it when it has completed but must exit with
// a non-zero code. The error is not printed.
type ExitStatus int

func (s ExitStatus) Error() string { return fmt.Sprintf("exit code %d", int(s)) }

// ExitWith returns code as an ExitStatus error, or nil if code is 0.
func ExitWith(code int) error {
	if code == 0 {
		return nil
	}
	return ExitStatus(code)
}

// UsageArgs wraps a cobra argument check so that its errors are usage errors, which exit with ExitUsage.
func UsageArgs(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return usage.Wrap(err)
		}
		return nil
	}
}
