package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/convert"
	"senkei/internal/run/usage"
)

// This file implements "senkei convert", which reads a history and writes it in another format. Package convert
// does the work.

func convertCommand() *cobra.Command {
	var from historyFlags
	var to string
	out := output.File{Flag: "--output"}
	cmd := &cobra.Command{
		Use:   "convert RUN|FILE",
		Short: "Write a history file in another format",
		Long:  "Write a history file in another format. The FILE - is standard input.",
		Args:  cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := convert.CheckFormat(to); err != nil {
				return usage.Errorf("--to: %w", err)
			}
			path, _, err := locate(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			out.Inputs = []string{path}
			if err := out.Validate(); err != nil {
				return usage.Wrap(err)
			}
			encode, err := from.encoder(cmd.Context(), path, to)
			if err != nil {
				return err
			}
			if out.Path == "" {
				// Do a dry run into io.Discard first, so that an encoding error leaves no partial history on
				// standard output.
				if err = encode(io.Discard); err == nil {
					err = encode(historyWriter(cmd.OutOrStdout()))
				}
			} else {
				err = out.Write(cmd.Context(), encode)
			}
			if unwritable, ok := errors.AsType[*history.UnwritableError](err); ok {
				return usage.Errorf("%s cannot be written as %s: %w", args[0], to, unwritable)
			}
			return err
		},
	}
	from.flags(cmd)
	cmd.Flags().Lookup("initial").Usage = "initial value in JSON of every key, or with KEY=VALUE of one key; " +
		"it is written as a first write"
	cmd.Flags().StringVarP(&out.Path, "output", "o", "", "write to `FILE` (default: standard output)")
	writable := slices.DeleteFunc(formats.All(), func(f formats.Format) bool { return !f.Writable() })
	cmd.Flags().StringVar(&to, "to", "jsonl", "format to write: "+
		textfmt.JoinNames(writable, func(f formats.Format) string { return f.Name })+
		"; of transactions on registers also "+
		textfmt.JoinNames(formats.ForTransactions(), func(f formats.Transactional) string {
			return f.Name
		}))
	return cmd
}

// encoder reads the history at path as the flags say, and returns its encoder for the named format.
func (flags historyFlags) encoder(ctx context.Context, path, to string) (convert.Encoder, error) {
	initial, err := flags.givenInitial()
	if err != nil {
		return nil, err
	}
	options, err := flags.options()
	if err != nil {
		return nil, err
	}
	return convert.Read(ctx, convert.Request{
		Path: path, Options: options, To: to, Initial: initial, OnNotes: flags.printNotes,
	})
}

// historyWriter returns the writer to which a converted history should be printed.
//
// out is a wrapper that escapes control characters, to protect the terminal. If the output goes to a file or a
// pipe, the history must arrive byte for byte, so historyWriter removes the wrapper.
func historyWriter(out io.Writer) io.Writer {
	if terminal.Width(out) > 0 {
		return out
	}
	return terminal.WithoutEscaping(out)
}

// printNotes prints notes to standard error. Notes say, for example, which input was skipped or what was
// assumed while a file was read.
func (flags historyFlags) printNotes(notes []string) {
	for _, note := range notes {
		fmt.Fprintln(flags.warn(), "note:", note)
	}
}
