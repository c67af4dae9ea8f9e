package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/internal/converge"
	"senkei/internal/pipeline"
	"senkei/internal/textfmt"
	"senkei/internal/usage"
	"senkei/workloads"
)

// modelOf returns the model against which a workload's history is checked.
func modelOf(w workloads.Workload) (specs.Spec, error) {
	k, ok := w.Property.(checker.Keyed)
	if !ok {
		return specs.Spec{}, usage.Errorf("the workload %s has no model; it is judged by %s", w.Name, w.Property.Name())
	}
	m, err := pipeline.FindModel(k.Model())
	if err != nil {
		return m, err
	}
	return m.Beginning(checker.InitialOf(k))
}

func modelsCommand() *cobra.Command {
	const short = "List the models that a history file can be judged by"
	return listCommand("models", short, func(_ context.Context, w io.Writer) error {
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
		return nil
	})
}
