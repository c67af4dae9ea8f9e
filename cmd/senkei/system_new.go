package main

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
	"senkei/internal/scaffold"
)

// systemNewCommand returns "senkei system new".
func systemNewCommand() *cobra.Command {
	var f scaffold.Sources
	cmd := &cobra.Command{
		Use:   "new [FILE]",
		Short: "Draft a description in FILE, by default system.yaml",
		Long: `The nodes are the replicas in the compose file beside FILE, or else a main package of the Go module
around it. Senkei takes the package's flags from its source. Only a package can be simulated;
--package chooses one even if there is a compose file.

If the package serves neither HTTP nor gRPC, Senkei also writes a client program in Go, in which you
fill in how to connect, read and write. --program asks for one for any store, to test its client
library too. No file is ever replaced.`,
		Args: cli.UsageArgs(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := "system.yaml"
			if len(args) > 0 {
				path = args[0]
			}
			return writeFirstDescription(cmd, path, f)
		},
	}
	cmd.Flags().StringVar(&f.Compose, "compose", "", "start from this compose `FILE` (default: the one beside FILE)")
	cmd.Flags().StringVar(&f.Package, "package", "", "start from the Go main package in this `FOLDER`")
	cmd.Flags().StringVar(&f.Program, "program", "",
		"write a client program in Go into this new `FOLDER`, in place of requests")
	cmd.Flags().StringArrayVar(&f.Allow, "compose-allow", nil, runcommand.ComposeAllowUsage)
	cmd.Flags().StringArrayVar(&f.Protos, "proto", nil,
		"draft gRPC calls from this .proto `FILE` (default: one below FILE's folder that reads keys)")
	cmd.Flags().StringVar(&f.Reflect, "reflect", "", "draft gRPC calls by asking the running server at `HOST:PORT`")
	return cmd
}

// writeFirstDescription drafts a description at path, and says what to do next.
func writeFirstDescription(cmd *cobra.Command, path string, from scaffold.Sources) error {
	draft, err := scaffold.Create(cmd.Context(), path, from)
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	written, check := draft.Path, cmdline.Senkei("system check", draft.Path)
	if draft.Client != "" {
		written += " and " + draft.Client
	}
	if draft.IsSimulated {
		check = check.Flag("runtime", "sim")
	}
	_, err = fmt.Fprintf(out, "Wrote %s. Change the lines marked EDIT, then run: %s\n", textfmt.Escape(written), check)
	if err != nil {
		return err
	}

	if draft.LacksChecksums {
		terminal.PrintLine(out, `The module has no go.sum, so run "go mod tidy" first.`)
	}

	beside := func(name string) string { return filepath.Join(filepath.Dir(draft.Path), name) }
	switch {
	case draft.Problem != "":
		terminal.PrintLine(out, "%s", draft.Problem)
	case draft.CgoWarning != "":
		terminal.PrintLine(out, "%s", draft.CgoWarning)
	case draft.SimulateWith != "":
		terminal.PrintLine(terminal.AsCode(out), "To simulate the Go program as well: %s", draft.SimulateWith)
	case draft.HasRequests:
		again := cmdline.Senkei("system new", beside("library.yaml")).Flag("program", beside(scaffold.ClientFolder))
		if from.Package != "" {
			again = again.Flag("package", from.Package)
		}
		terminal.PrintLine(terminal.AsCode(out), "To test through the store's Go client library as well: %s", again)
	}
	return nil
}
