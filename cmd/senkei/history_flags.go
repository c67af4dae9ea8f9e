package main

import (
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/history"
	"senkei/history/formats"
	"senkei/history/instant"
	"senkei/internal/pipeline"
	"senkei/internal/textfmt"
	"senkei/internal/usage"
)

// historyFlags holds the flags that control how a history file is read. Several commands share them, such as
// `senkei check` and `senkei convert`.
//
// When you add a flag, add it to the anySet method too. `senkei check` calls anySet to reject these flags
// when its input is a recorded run.
type historyFlags struct {
	format, order, timeUnit string
	keyed, gaps             bool
	functions, columns      map[string]string
	unpackRatio             int64
	initial, ignore         []string
	warn                    func() io.Writer
}

func (s *historyFlags) flags(cmd *cobra.Command) {
	s.warn = cmd.ErrOrStderr
	cmd.Flags().StringVar(&s.format, "format", "",
		"format of the file: "+textfmt.JoinNames(formats.All(), func(f formats.Format) string { return f.Name })+
			", plume, dbcop (default: detected)")
	cmd.Flags().BoolVar(&s.keyed, "keyed", false,
		"the values of an EDN file are pairs of a key and a value, "+
			"as jepsen.independent writes them (default: detected)")
	cmd.Flags().BoolVar(&s.gaps, "gaps", false,
		"log offsets may begin at any number and have gaps, as in Kafka and NATS (default: detected)")
	cmd.Flags().StringVar(&s.order, "order", "",
		"order of the events: index, or time if clients were logged separately and their clocks agree (default: "+
			"as in the file, or by index)")
	cmd.Flags().StringVar(&s.timeUnit, "time-unit", "",
		"unit of times that are numbers: s, ms, us or ns (default: detected)")
	cmd.Flags().StringToStringVar(&s.functions, "map", nil,
		"the file's names for operations, as `NAME=FUNCTION`, such as put=write,get=read")
	cmd.Flags().StringToStringVar(&s.columns, "columns", nil,
		"the roles of a table's columns, as `ROLE=COLUMN`, by name or by number from 1, "+
			"such as client=who,start=t0 (default: detected)")
	cmd.Flags().StringSliceVar(&s.ignore, "ignore", nil,
		"fields or columns that are irrelevant to the verdict, as `NAME,...`")
	cmd.Flags().Int64Var(&s.unpackRatio, "unpack-ratio", formats.RatioMax,
		"maximum ratio of a compressed file's content to its size, 1 to 1000000")
	cmd.Flags().StringArrayVar(&s.initial, "initial", nil, initialHelp)
}

// anySet reports whether the user gave any of these flags.
func (s historyFlags) anySet() bool {
	setsFormat := s.format != "" || s.keyed || s.gaps
	setsTimes := s.order != "" || s.timeUnit != ""
	setsMeaning := len(s.initial) > 0 || len(s.functions) > 0 || len(s.columns) > 0
	relaxes := len(s.ignore) > 0 || s.unpackRatio != formats.RatioMax
	return setsFormat || setsTimes || setsMeaning || relaxes
}

// locate resolves a command-line argument to a history file; see harness.Locate. isRun is true if the
// argument names the directory of a recorded run. The name "-" means standard input.
func locate(name string) (file string, isRun bool, err error) {
	if name == pipeline.Stdin {
		return name, false, nil
	}
	return harness.Locate(name)
}

// options validates the flags, and converts them into formats.Options.
func (s historyFlags) options() (o formats.Options, err error) {
	const ratioMax = 1_000_000
	if err := usage.CheckRange("--unpack-ratio", s.unpackRatio, 1, ratioMax); err != nil {
		return o, err
	}
	o.Format = s.format
	o.Keyed = s.keyed
	o.Columns = s.columns
	o.RatioMax = s.unpackRatio
	o.Ignore = s.ignore
	o.Begun, o.Gaps = len(s.initial) > 0, s.gaps
	isNamed := func(f formats.Transactional) bool { return f.Name == s.format }
	if s.format != "" && !slices.ContainsFunc(formats.ForTransactions(), isNamed) {
		if _, err := formats.All().Find(s.format); err != nil {
			return o, usage.Errorf("--format: %w", err)
		}
	}
	switch s.order {
	case "":
	case "time":
		o.Order = history.ByTime
	case "index":
		o.Order = history.ByIndex
	default:
		return o, usage.Errorf("--order %q: choose time or index", s.order)
	}
	if s.timeUnit != "" {
		o.Unit, err = instant.ParseUnit(s.timeUnit)
		if err != nil {
			return o, usage.Errorf("--time-unit: %w", err)
		}
	}
	o.Functions = map[string]history.Func{}
	for name, meant := range s.functions {
		if !slices.Contains(history.Funcs(), history.Func(meant)) {
			return o, usage.Errorf("--map %s=%s: choose one of %s",
				name, meant, textfmt.JoinNames(history.Funcs(), func(f history.Func) string { return string(f) }))
		}
		o.Functions[name] = history.Func(meant)
	}
	return o, nil
}

// read loads a history into memory from the file at path, or from standard input.
//
// By default, a history of transactions is loaded as a txn.History, which is more compact. If `operations` is
// true, it is loaded like any other history, with one history.Op per transaction.
func (s historyFlags) read(ctx context.Context, path string, operations bool) (*pipeline.Input, error) {
	o, err := s.options()
	if err != nil {
		return nil, err
	}
	return pipeline.Read(ctx, path, pipeline.ReadOptions{Options: o, Operations: operations, Hold: true})
}
