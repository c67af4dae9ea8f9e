package replaycmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/gosim/launch"
	"senkei/internal/replay"
	"senkei/internal/replay/recording"
)

// stopTolerance is how far from --at a stop may be without an explanation.
const stopTolerance = 10 * time.Millisecond

// replayInDebugger implements "senkei replay --debug". It gives no verdict.
func (f *replayFlags) replayInDebugger(cmd *cobra.Command, run *recording.Recording) error {
	path, err := launch.FindDelve(cmd.Context())
	if err != nil {
		return err
	}
	return f.withSession(cmd, run, func(cmd *cobra.Command, s *replay.Session) error {
		recorded := s.Recorded
		build, stop, err := s.Simulator.PrepareDebug(cmd.Context(), recorded, f.debug, f.at)
		if err != nil {
			return err
		}
		defer build.Close()
		sources, err := build.ListingSources(cmd.Context())
		if err != nil {
			return err
		}
		session := launch.DelveSession{
			Path: path, Sources: sources,
			Stdin: cmd.InOrStdin(), Stdout: terminal.WithoutEscaping(f.out), Stderr: terminal.WithoutEscaping(cmd.ErrOrStderr()),
		}
		attach := func(ctx context.Context, pid int, at time.Duration) error {
			if at < f.at-stopTolerance {
				terminal.PrintLine(f.out, "%s may pass %v in its next turn, so it stops earlier.", f.debug, f.at)
			} else if at > f.at+stopTolerance {
				terminal.PrintLine(f.out, "%s is idle, paused or down at %v, so this is when it next runs.", f.debug, f.at)
			}
			terminal.PrintLine(f.out, "Stopped %s at %v. Set a breakpoint and continue; all nodes wait while this one does. "+
				"If a fault kills it first, choose a later --at.",
				f.debug, max(at, 0).Truncate(time.Millisecond))
			cli.DebuggerOwnsCtrlC.Store(true)
			defer cli.DebuggerOwnsCtrlC.Store(false)
			return session.Attach(ctx, pid)
		}
		digest, err := build.Debug(cmd.Context(), recorded.Spec, stop, attach)
		if err == nil && !f.printCourse(s, digest) {
			terminal.PrintLine(f.out, "That is expected if you killed the node, or changed a variable.")
		}
		return err
	})
}
