package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"senkei/checker/converge"
	"senkei/checker/specs"
	"senkei/cmd/senkei/internal/cli"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/workloads"
)

// This file implements the commands that print a list: workloads, systems, models and version.

func workloadsCommand() *cobra.Command {
	const short = "List the workloads: what clients do, and how it is checked"
	return cli.ListCommand("workloads", short, func(_ context.Context, w io.Writer) error {
		for _, workload := range workloads.All() {
			functions := textfmt.JoinNames(workload.Functions, func(f history.Func) string { return string(f) })
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", workload.Name, functions, workload.Property.Name(), workload.Summary)
		}
		fmt.Fprintln(w, "\nThese flags of senkei run shape each workload:")
		flags := runCommand().Flags()
		for _, name := range []string{
			"clients", "keys", "ops-per-key", "skew", "reads", "value-bytes", "rate", "op-timeout",
		} {
			fmt.Fprintf(w, "  --%s\t%s\n", name, flags.Lookup(name).Usage)
		}
		return nil
	})
}

func systemsCommand() *cobra.Command {
	const short = "List the stores that can be tested, with their promises, runtimes and operations"
	return cli.ListCommand("systems", short, func(_ context.Context, w io.Writer) error {
		for _, s := range systems.All() {
			able := slices.DeleteFunc(runtimes.For(s), func(r runtimes.Runtime) bool {
				// For an existing cluster, which Senkei only connects to, never filter a runtime out. The check
				// below needs the cluster's addresses, which the user supplies only later, with --set. It would
				// therefore wrongly reject the runtime.
				if s.IsRunning() {
					return false
				}
				return r.Offers(s).Lacks() != nil
			})
			where := textfmt.JoinNames(able, func(r runtimes.Runtime) string { return cmdline.RuntimeName(r.Name) })
			fmt.Fprintf(w, "%s\t%s\t%s\n\t\t%s\n", s.Name, where, s.Summary, describeObjects(s))
		}
		return nil
	})
}

func versionCommand() *cobra.Command {
	return cli.ListCommand("version", "Print the version", func(_ context.Context, w io.Writer) error {
		_, err := fmt.Fprintf(w, "senkei %s\n", versionText())
		return err
	})
}

// describeObjects lists the kinds of operation that a system supports on each type of object, such as a
// register or a set.
func describeObjects(s systems.System) string {
	var all []string
	for _, o := range history.Objects() {
		var words []string
		for _, f := range s.Unconfigured("").Functions(o) {
			words = append(words, string(f))
		}
		if len(words) > 0 {
			all = append(all, string(o)+": "+strings.Join(words, " "))
		}
	}
	return strings.Join(all, "; ")
}

func modelsCommand() *cobra.Command {
	const short = "List the models that a history file can be checked against"
	return cli.ListCommand("models", short, func(_ context.Context, w io.Writer) error {
		for _, m := range specs.All() {
			also := ""
			if len(m.Aliases) > 0 {
				also = "also " + textfmt.JoinNames(m.Aliases, func(name string) string { return name })
			}
			fmt.Fprintf(w, "%s\t%s\t%s\n", m.ID, m.Summary, also)
		}
		for _, m := range converge.Models() {
			fmt.Fprintf(w, "%s\t%s\t\n", m.ID, m.Summary)
		}
		fmt.Fprint(w, "rw-register\ttransactions on registers, checked against isolation levels\t\n")
		return nil
	})
}
