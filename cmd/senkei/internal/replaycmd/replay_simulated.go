package replaycmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/replay"
	"senkei/internal/run/runcommand"
)

// This file prints the replay of a run of the harness on virtual time.

// replaySimulated repeats a run. With --stacks-at, it prints the goroutines' stacks instead of a verdict.
func (f *replayFlags) replaySimulated(cmd *cobra.Command, s *replay.Session) error {
	recorded := s.Recorded
	if f.stacksAt > 0 {
		stacks, err := s.Simulator.Stacks(cmd.Context(), recorded.Spec, f.stacksAt)
		fmt.Fprint(terminal.AsCode(f.out), stacks)
		return err
	}

	again, err := s.Loop.Repeat(cmd.Context(), recorded)
	if err != nil {
		return err
	}

	isExact := f.printCourse(s, again.Digest)
	hasStoppedFailing := !recorded.Result.Signature.IsZero() && again.Result.Signature.IsZero()

	result := runcommand.Checked{Result: again.Result}
	if isExact || !hasStoppedFailing {
		return f.printResult(cmd, result)
	}

	switch bug := s.Recording.RemainingBug(); {
	case bug != "":
		err = recordMissedBug(again.Dir, bug, nil)
	case s.Recording.HasOtherRules():
		err = recordOtherRules(again.Dir, string(recorded.Dir))
	default:
		result.Notes = append(result.Notes, provesNothing(cmd, string(recorded.Dir)))
		return f.printResult(cmd, result)
	}
	if err != nil {
		return err
	}

	if result, err = cli.CheckAfterRun(cmd, again.Dir, f.Limits); err != nil {
		return err
	}
	return f.printResult(cmd, result)
}

// printCourse says whether a replay with the given digest was the same as the recorded run.
func (f *replayFlags) printCourse(s *replay.Session, digest string) (isExact bool) {
	recorded := s.Recorded
	switch recorded.Digest {
	case "": // the recorded run was interrupted
	case digest:
		terminal.PrintLine(f.out, "The run repeated exactly: digest %s", digest)
	default:
		terminal.PrintLine(f.out, "The seed ran differently: digest %s, recorded was %s", digest, recorded.Digest)
		if s.Recording.HasOtherRules() {
			terminal.PrintLine(f.out, "It was recorded under other rules for the clients and the faults.")
		}
		if s.OtherMachine != "" {
			terminal.PrintLine(f.out, "The machine may be the cause: %s.", s.OtherMachine)
		}
	}
	return digest == recorded.Digest
}
