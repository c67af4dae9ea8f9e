package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/usage"
	"senkei/internal/virtual/coverage"
)

// This file implements "senkei sim SYSTEM --cover".

// unenteredShown is how many functions are listed without --verbose.
const unenteredShown = 10

func (f *simFlags) coverFile() output.File {
	return output.File{Flag: "--cover", Path: f.cover, Mark: coverage.Header}
}

func (f *simFlags) validateCover() error {
	switch {
	case f.cover == "":
		return nil
	case f.Bug != "": // Go would instrument the files without the bug's patch
		return usage.Errorf("--cover cannot measure a node with a known bug: leave out --bug")
	}
	if err := f.coverFile().Validate(); err != nil {
		return usage.Wrap(err)
	}
	return nil
}

// reportCoverage writes the profile, even after an interruption, and lists the largest functions that no node entered.
func (f *simFlags) reportCoverage(cmd *cobra.Command, profile *coverage.Profile) error {
	if err := f.coverFile().Write(context.WithoutCancel(cmd.Context()), profile.Write); err != nil {
		return err
	}
	out := textOutput(cmd)
	executed, all := profile.Statements()
	printLine(out, "Coverage: %d%% of %s, in %s", 100*executed/max(all, 1), textfmt.Count(all, "statement"), f.cover)
	functions := profile.Unentered()
	if len(functions) > 0 {
		printLine(out, "Never entered: %s. The largest, by statements:", textfmt.Count(len(functions), "function"))
	}
	if !isVerbose(cmd) {
		functions = functions[:min(len(functions), unenteredShown)]
	}
	for _, function := range functions {
		fmt.Fprintf(asCode(out), "%6d  %s  %s:%d\n", function.Statements, function.Name, function.File, function.Line)
	}
	return nil
}
