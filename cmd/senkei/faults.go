package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/history"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/spelling"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/nemesis/schedulefile"
)

// This file implements "senkei faults" with its subcommands show and schema. They describe the kinds of fault
// that package nemesis defines, and inject nothing. The subcommand try is in faults_try.go.

func faultsCommand() *cobra.Command {
	name := systems.Reference
	const short = "List the faults and scenes, and which runtimes can inject them here"
	cmd := cli.ListCommand("faults", short, func(ctx context.Context, w io.Writer) error {
		s, err := systems.Find(name)
		if err != nil {
			return err
		}
		return listFaults(ctx, w, s)
	})
	cmd.PersistentFlags().StringVar(&name, "system", name, "the store under test: "+systems.Choices())
	cmd.AddCommand(tryFaultsCommand(), &cobra.Command{
		Use: "show NAME...", Short: "Explain a fault or a scene, with steps for a schedule",
		Args: cli.UsageArgs(cobra.MinimumNArgs(1)), ValidArgs: append(nemesis.Kinds().Names(), sceneNames(nemesis.Kinds())...),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := systems.Find(name)
			if err != nil {
				return err
			}
			for _, word := range args {
				if err := showWord(cmd.Context(), cmd.OutOrStdout(), s, word); err != nil {
					return err
				}
			}
			return nil
		},
	}, &cobra.Command{
		Use: "schema", Short: "Print the JSON schema of schedules, for editors", Args: cli.UsageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := terminal.AsCode(cmd.OutOrStdout()).Write(nemesis.Kinds().Schema(schedulefile.FaultWords()))
			return err
		},
	})
	return cmd
}

// runtimeSupport says which faults a runtime can inject. A runtime is a place where nodes run, such as docker
// or sim.
//
// The lacks field returns an error that says why the runtime cannot inject a kind of fault, or nil if it
// can.
type runtimeSupport struct {
	name  string
	lacks func(nemesis.Kind) error
}

// probeRuntimes returns a runtimeSupport for each runtime on which the system s can run. It tests only once
// whether each runtime is available on this machine, and reuses the answer for every kind of fault.
func probeRuntimes(ctx context.Context, s systems.System) (all []runtimeSupport) {
	for _, r := range runtimes.For(s) {
		missing, offers := r.Available(ctx), r.Offers(s)
		all = append(all, runtimeSupport{
			cmdline.RuntimeName(r.Name), func(k nemesis.Kind) error { return cmp.Or(missing, offers.Lacks(k.Needs()...)) },
		})
	}
	return all
}

// listFaults prints one row per fault kind, with the first clause of its summary.
func listFaults(ctx context.Context, out io.Writer, s systems.System) error {
	w := tabwriter.NewWriter(out, 0, 0, 1, ' ', 0) // narrow padding, to fit 60 columns
	fmt.Fprint(w, "fault")
	where := probeRuntimes(ctx, s)
	for _, p := range where {
		fmt.Fprintf(w, "\t%s", p.name)
	}
	fmt.Fprintln(w, "\twhat happens")
	for _, kind := range systems.FaultKinds(s) {
		fmt.Fprint(w, kind.Name())
		for _, p := range where {
			can := "yes"
			if p.lacks(kind) != nil {
				can = "no"
			}
			fmt.Fprintf(w, "\t%s", can)
		}
		first, _, _ := strings.Cut(kind.Summary, ",")
		first, _, _ = strings.Cut(first, ":")
		fmt.Fprintf(w, "\t%s\n", first)
	}
	listScenes(w, systems.FaultKinds(s))
	fmt.Fprintln(w, "\nFor details: `senkei faults show NAME`")
	return w.Flush()
}

// listScenes prints the names of the scenes. A name of several words gets a line of its own, with the quotes that it
// needs in a shell.
func listScenes(w io.Writer, kinds nemesis.Table) {
	var words, phrases []string
	for _, name := range sceneNames(kinds) {
		if strings.Contains(name, " ") {
			phrases = append(phrases, name)
		} else {
			words = append(words, name)
		}
	}

	fmt.Fprintln(w, "\nScenes, which hunts and --profile play:")
	for pair := range slices.Chunk(words, 2) {
		fmt.Fprintf(w, "  %s\n", strings.Join(pair, "\t "))
	}
	for _, phrase := range phrases {
		fmt.Fprintf(w, "  %q\n", phrase)
	}
}

func sceneNames(kinds nemesis.Table) []string {
	return slices.Sorted(slices.Values(runsetup.SceneNames(kinds)))
}

const healSteps = `- {at: 8s, fault: heal}
- {at: 8s, fault: heal, targets: n1}
- {at: 8s, fault: heal, kind: partition}
`

// showWord explains a kind of fault, another word for one, a scene or a profile.
func showWord(ctx context.Context, out io.Writer, s systems.System, word string) error {
	kinds := systems.FaultKinds(s)
	if mix, err := scenes.FindMix(kinds, word); err == nil && !slices.Contains(kinds.Names(), word) {
		return showMix(out, mix, kinds)
	}
	name, fields, err := schedulefile.Meaning(kinds, word)
	if err != nil {
		// err suggests only faults. They also come first here, so that "kil" does not lead to a scene.
		names := sceneNames(kinds)
		if near := spelling.Nearest(word, append(kinds.Names(), names...)); slices.Contains(names, near) {
			return usage.Errorf("%w; did you mean the scene %s?", err, near)
		}
		return usage.Errorf("%w; `senkei faults` also lists the scenes, and with --system a store's own faults", err)
	}
	if name != word {
		fmt.Fprintf(out, "%s means `fault: %s`.\n", word, strings.Join(append([]string{name}, fields...), ", "))
	}
	if kind, err := kinds.Named(name); err != nil {
		fmt.Fprint(out, "heal: ends all faults, or those of some targets or of one kind\n\nSteps of a schedule:\n")
		fmt.Fprint(terminal.AsCode(out), healSteps)
	} else if err := showFault(ctx, out, s, kind); err != nil {
		return err
	}
	if words := schedulefile.Synonyms(kinds, name); len(words) > 0 {
		fmt.Fprintln(out, "\nOther words for it and its variants:")
		for row := range slices.Chunk(words, 5) {
			fmt.Fprintf(out, "  %s\n", strings.Join(row, ", "))
		}
	}
	return nil
}

// showMix prints a profile's summary. For a scene, it adds the steps of one play.
func showMix(out io.Writer, mix scenes.Mix, kinds nemesis.Table) error {
	name := mix.Name
	fmt.Fprintf(out, "%s: %s\n\nTo play it: `%s`\n", name, mix.Summary, cmdline.Senkei("run").Flag("profile", name))
	if _, isScene := scenes.Find(kinds, name); !isScene {
		return nil
	}

	// A built-in scene is shown with the built-in faults, even if the description replaces one of them.
	if _, isBuiltIn := scenes.Find(nemesis.Kinds(), name); isBuiltIn {
		kinds = nemesis.Kinds()
	}
	three := nemesis.Profile{Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: kinds}
	steps, err := scenes.Script(rand.New(rand.NewPCG(1, 1)), three, name)
	if err != nil {
		return usage.Errorf("the scene cannot be played: %w", err)
	}

	if id := scenes.ID(name); id != name {
		fmt.Fprintf(out, "JSON and stored runs call this scene %s.\n", id)
	}
	fmt.Fprint(out, "\nOne play on three nodes, as a schedule:\n")
	return nemesis.WriteSchedule(terminal.AsCode(out), steps)
}

// showFault prints a fault kind's runtime support, parameters and example steps.
func showFault(ctx context.Context, out io.Writer, s systems.System, kind nemesis.Kind) error {
	fmt.Fprintf(out, "%s: %s\n\n", kind.Name(), kind.Summary)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, p := range probeRuntimes(ctx, s) {
		if why := p.lacks(kind); why != nil {
			fmt.Fprintf(w, "on %s\tno: %v\n", p.name, why)
		} else {
			fmt.Fprintf(w, "on %s\tyes\n", p.name)
		}
	}
	fmt.Fprintln(w)
	for _, p := range kind.Parameters {
		fmt.Fprintf(w, "%s\t%s: %s\n", p.Name, p.Meaning, p.Range)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	fmt.Fprintln(out, "\nSteps of a schedule:")
	for _, step := range append([]string{kind.Example}, kind.More...) {
		fmt.Fprintf(terminal.AsCode(out), "- %s\n", step)
	}
	return nil
}
