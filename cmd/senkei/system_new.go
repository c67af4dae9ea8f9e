package main

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/scaffold"
)

// systemNewCommand returns "senkei system new".
func systemNewCommand() *cobra.Command {
	var f scaffold.Sources
	cmd := &cobra.Command{
		Use:   "new [FILE]",
		Short: "Draft a description in FILE, by default system.yaml",
		Long: `The nodes come from the compose file beside FILE, or else from a main package of the Go module around
it. Senkei guesses the package's arguments from the flags that it defines. Only a package can be
simulated; --package chooses one even if there is a compose file.`,
		Args: usageArgs(cobra.MaximumNArgs(1)),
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

	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s. Change the lines marked EDIT, then run: %s\n",
		textfmt.Escape(draft.Path), cmdline.Senkei("system check", draft.Path))
	if err == nil && draft.UnusedPackage != "" {
		printLine(asCode(cmd.OutOrStdout()), "To simulate the Go program as well: %s",
			cmdline.Senkei("system new", filepath.Join(filepath.Dir(draft.Path), "sim.yaml")).Flag("package", draft.UnusedPackage))
	}
	return err
}
