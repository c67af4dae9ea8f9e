package simcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/coverage"
	"senkei/internal/run/usage"
)

// This file implements "senkei sim SYSTEM --cover".

// unenteredShown is how many functions are listed without --verbose.
const unenteredShown = 10

func (f *Flags) coverFile() output.File {
	return output.File{Flag: "--cover", Path: f.cover, Mark: coverage.Header}
}

func (f *Flags) validateCover() error {
	switch {
	case f.cover == "":
		return nil
	case f.Bug != "": // Go would instrument the files without the bug's patch
		return usage.Errorf("--cover cannot measure a node with a built-in bug: leave out --bug")
	}
	if err := f.coverFile().Validate(); err != nil {
		return usage.Wrap(err)
	}
	return nil
}

// reportCoverage writes the profile, even after an interruption, and lists the largest functions that no node entered.
func (f *Flags) reportCoverage(cmd *cobra.Command, profile *coverage.Profile) error {
	if err := f.coverFile().Write(context.WithoutCancel(cmd.Context()), profile.Write); err != nil {
		return err
	}
	out := cli.TextOutput(cmd)
	executed, all := profile.Statements()
	terminal.PrintLine(out, "Coverage: %d%% of %s, in %s", 100*executed/max(all, 1), textfmt.Count(all, "statement"), f.cover)
	functions := profile.Unentered()
	if len(functions) > 0 {
		terminal.PrintLine(out, "Never entered: %s. The largest, by statements:", textfmt.Count(len(functions), "function"))
	}
	if !cli.IsVerbose(cmd) {
		functions = functions[:min(len(functions), unenteredShown)]
	}
	for _, function := range functions {
		fmt.Fprintf(terminal.AsCode(out), "%6d  %s  %s:%d\n", function.Statements, function.Name, function.File, function.Line)
	}
	return nil
}
