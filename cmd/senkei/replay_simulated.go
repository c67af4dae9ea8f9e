package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"senkei/internal/run/experiment"
	"senkei/internal/run/replay"
)

// This file prints the replay of a run of the harness on virtual time.

// replaySimulated repeats a run. With --stacks-at, it prints the goroutines' stacks instead of a verdict.
func (f *replayFlags) replaySimulated(cmd *cobra.Command, s *replay.Session) error {
	recorded := s.Recorded
	if f.stacksAt > 0 {
		stacks, err := s.Simulator.Stacks(cmd.Context(), recorded.Spec, f.stacksAt)
		fmt.Fprint(asCode(f.out), stacks)
		return err
	}

	again, err := s.Loop.Repeat(cmd.Context(), recorded)
	if err != nil {
		return err
	}

	isExact := f.printCourse(recorded, again.Digest)
	hasStoppedFailing := !recorded.Result.Signature.IsZero() && again.Result.Signature.IsZero()
	if hasStoppedFailing && !isExact {
		again.Result.Notes = append(again.Result.Notes, provesNothing(cmd, string(recorded.Dir)))
	}
	return checkResult{Result: again.Result}.print(cmd, f.json)
}

// printCourse says whether a replay with the given digest was the same as the recorded run.
func (f *replayFlags) printCourse(recorded *experiment.Run, digest string) (isExact bool) {
	switch recorded.Digest {
	case "": // the recorded run was interrupted
	case digest:
		printLine(f.out, "The run repeated exactly: digest %s", digest)
	default:
		printLine(f.out, "The run took another course: digest %s, recorded was %s", digest, recorded.Digest)
	}
	return digest == recorded.Digest
}
