package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"senkei/checker/certificate"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/certcheck"
	"senkei/internal/run/usage"
)

// verifyCommand returns "senkei verify". A certificate is a file with the evidence for a verdict. Package
// certcheck verifies it.
func verifyCommand() *cobra.Command {
	var from historyFlags
	cmd := &cobra.Command{
		Use:   "verify RUN|FILE CERTIFICATE",
		Short: "Check a certificate that `senkei check --certificate` wrote",
		Long: `Check a certificate against the recorded run or history file that it is about, without searching:
each order in it must be legal and complete, and each violation must have no legal order.
The exit code is 0 if the certificate is right, whatever it proves, 1 if it is rejected, and 2 if it
leaves something unknown.`,
		Args: cli.UsageArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, _, err := locate(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			initial, err := from.givenInitial()
			if err != nil {
				return err
			}
			file, err := os.Open(args[1])
			if err != nil {
				return usage.Errorf("%w; `senkei check --certificate FILE` writes a certificate", err)
			}
			defer file.Close()
			options, err := from.options()
			if err != nil {
				return err
			}

			r, err := certcheck.Verify(cmd.Context(), certcheck.Request{
				Path: path, Options: options, Certificate: file, Initial: initial,
			})
			from.printNotes(r.Notes)
			if err != nil {
				return err
			}
			if r.OfTransactions {
				printLevelsProof(cmd.OutOrStdout(), path, r)
			} else {
				printProof(cmd.OutOrStdout(), r)
			}
			return cli.ExitWith(r.Status.ExitCode())
		},
	}
	from.flags(cmd)
	cmd.Flags().Lookup("initial").Usage = "initial `VALUE`s of objects, as for senkei check; " +
		"the certificate is rejected if it says otherwise"
	return cmd
}

// printProof prints the outcome of verifying a certificate of linearizability.
func printProof(out io.Writer, r certcheck.Result) {
	if r.Status == certcheck.Rejected {
		fmt.Fprintf(out, "\nREJECTED: the certificate is wrong: %v\n", r.Problem)
		return
	}
	if r.Problem != nil {
		fmt.Fprintf(out, "\nUNKNOWN: one part of the certificate cannot be verified; the rest is right: %v\n", r.Problem)
		return
	}

	c := r.Keys
	counts, ordered := map[certificate.Status]int{}, 0
	for _, k := range c.Keys {
		counts[k.Status]++
		ordered += len(k.Order)
	}
	if len(c.Keys) > counts[certificate.Unknown] {
		fmt.Fprintf(out, "\nVERIFIED: the certificate is right, for the model %s\n", c.Model)
	} else {
		fmt.Fprintln(out, "\nUNKNOWN: the certificate claims nothing")
	}

	printInitialValues(out, c.Keys)
	if n := counts[certificate.Valid]; n > 0 {
		fmt.Fprintf(out, "  valid: %s, with %s in a legal order\n",
			textfmt.Count(n, "key"), textfmt.Count(ordered, "operation"))
	}
	for _, k := range c.Keys {
		if k.Status == certificate.Invalid {
			printViolation(out, r.Operations, k)
		}
	}

	i := slices.IndexFunc(c.Keys, func(k certificate.Key) bool { return k.Status == certificate.Unknown })
	switch {
	case len(c.Keys) == 0:
		fmt.Fprintln(out, "  unknown: the history holds no operation")
	case i >= 0:
		terminal.PrintLine(out, "  unknown: %s; the first%s: %s",
			textfmt.Count(counts[certificate.Unknown], "key"), onKey(c.Keys[i].Key), c.Keys[i].Reason)
	case r.MissingEvidence != "":
		terminal.PrintLine(out, "  unknown: %s", r.MissingEvidence)
	}
}

// printInitialValues prints the keys' initial values.
func printInitialValues(out io.Writer, keys []certificate.Key) {
	const most = 5
	some := slices.DeleteFunc(slices.Clone(keys), func(k certificate.Key) bool { return k.Initial == history.Absent })
	another := func(k certificate.Key) bool { return k.Initial != some[0].Initial }
	if len(some) == len(keys) && len(keys) > 1 && !slices.ContainsFunc(some, another) {
		terminal.PrintLine(out, "  every key began with %s", some[0].Initial)
		return
	}
	for i, k := range some {
		if i == most {
			terminal.PrintLine(out, "  … %d more", len(some)-most)
			return
		}
		terminal.PrintLine(out, "  the object%s began with %s", onKey(k.Key), k.Initial)
	}
}

// coreOperationsMax limits how many operations of a core are printed. A core is the set of operations that proves a
// violation.
const coreOperationsMax = 20

// printViolation prints the operations that prove a violation on one key.
//
// The proof covers only a prefix of the history, which ends at position k.Violation.Cut. An operation that
// was still open at that position is shown with an unknown outcome, even if it completed later.
func printViolation(out io.Writer, h history.History, k certificate.Key) {
	v := k.Violation
	by := textfmt.Count(len(v.Core), "operation")
	if len(v.Parts) > 0 {
		by = fmt.Sprintf("what %s did to %s",
			textfmt.Count(len(v.Core), "operation"), textfmt.Shorten(textfmt.Escape(strings.Join(v.Parts, ", ")),
				terminal.SentenceRunes/2))
	}
	fmt.Fprintf(out, "  violation%s, proved by %s up to position %d of the history:\n", onKey(k.Key), by, v.Cut)
	for i, id := range v.Core {
		if i == coreOperationsMax {
			fmt.Fprintf(out, "    … %d more\n", len(v.Core)-coreOperationsMax)
			break
		}
		op, _ := h.Ops[id].Within(v.Parts)
		if op.Complete > v.Cut {
			op.Outcome, op.Out = history.Unknown, history.Output{}
		}
		terminal.PrintLine(out, "    operation %d, %s: %s", id, op.ClientName(), textfmt.Shorten(op.String(), terminal.SentenceRunes))
	}
}

// onKey returns " on key K", or "" if key is empty.
func onKey(key string) string {
	if key == "" {
		return ""
	}
	return fmt.Sprintf(" on key %s", history.ShowKey(key))
}
