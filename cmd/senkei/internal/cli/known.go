package cli

import (
	"errors"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"senkei/harness/record/signature"
)

// KnownFlag is the pflag.Value of --known. It reads the file at once, so that a mistake costs no run.
type KnownFlag struct {
	path  string
	known signature.Known
}

func (f *KnownFlag) String() string { return f.path }
func (f *KnownFlag) Type() string   { return "string" }

func (f *KnownFlag) Set(path string) error {
	if f.path != "" && f.path != path {
		return errors.New("give only one file of known failures")
	}
	// Workers read the file again, which a pipe does not allow.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return errors.New("it is not a regular file")
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	f.path = path
	f.known, err = signature.ReadKnown(file)
	return err
}

// knownCommands are the commands that let known failures pass.
var knownCommands = []string{"run", "hunt", "sim", "matrix", "campaign run", "campaign merge", "campaign show"}

// AddKnownFlag adds --known to cmd, if that command takes it.
func AddKnownFlag(cmd *cobra.Command) {
	if slices.Contains(knownCommands, SubcommandName(cmd)) {
		cmd.Flags().Var(&KnownFlag{}, "known", "let the failures pass whose signatures this `FILE` lists")
	}
	if SubcommandName(cmd) == "shrink" {
		cmd.Flags().Var(&KnownFlag{}, "known", "of a run's several failures, keep one that this `FILE` does not list")
	}
}

// KnownFailures returns the content of the file that --known names.
func KnownFailures(cmd *cobra.Command) signature.Known {
	if flag := cmd.Flags().Lookup("known"); flag != nil {
		return flag.Value.(*KnownFlag).known
	}
	return nil
}
