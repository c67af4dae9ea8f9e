package main

import (
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"senkei/checker/pipeline"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/history/formats"
	"senkei/history/instant"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/usage"
)

// historyFlags holds the flags that control how a history file is read. Several commands share them, such as
// "senkei check" and "senkei convert".
//
// When you add a flag, add it to the anySet method too. "senkei check" calls anySet to reject these flags
// when its input is a recorded run.
type historyFlags struct {
	format, order, timeUnit string
	keyed, gaps             bool
	functions, columns      map[string]string
	unpackRatio             int64
	initial, ignore         []string
	warn                    func() io.Writer
}

func (flags *historyFlags) flags(cmd *cobra.Command) {
	flags.warn = cmd.ErrOrStderr
	cmd.Flags().StringVar(&flags.format, "format", "",
		"format of the file: "+textfmt.JoinNames(formats.All(), func(f formats.Format) string { return f.Name })+
			", plume, dbcop (default: detected)")
	cmd.Flags().BoolVar(&flags.keyed, "keyed", false,
		"the values of an EDN file are pairs of a key and a value, "+
			"as jepsen.independent writes them (default: detected)")
	cmd.Flags().BoolVar(&flags.gaps, "gaps", false,
		"log offsets may begin at any number and have gaps, as in Kafka and NATS (default: detected)")
	cmd.Flags().StringVar(&flags.order, "order", "",
		"order of the events: index, or time if clients were logged separately and their clocks agree (default: "+
			"as in the file, or by index)")
	cmd.Flags().StringVar(&flags.timeUnit, "time-unit", "",
		"unit of times that are numbers: s, ms, us or ns (default: detected)")
	cmd.Flags().StringToStringVar(&flags.functions, "map", nil,
		"the file's names for operations, as `NAME=FUNCTION`, such as put=write,get=read")
	cmd.Flags().StringToStringVar(&flags.columns, "columns", nil,
		"the roles of a table's columns, as `ROLE=COLUMN`, by name or by number from 1, "+
			"such as client=who,start=t0 (default: detected)")
	cmd.Flags().StringSliceVar(&flags.ignore, "ignore", nil,
		"fields, columns or functions of skipped events that are irrelevant to the verdict, as `NAME,...`")
	cmd.Flags().Int64Var(&flags.unpackRatio, "unpack-ratio", formats.RatioMax,
		"maximum ratio of a compressed file's content to its size, 1 to 1000000")
	cmd.Flags().StringArrayVar(&flags.initial, "initial", nil, initialHelp)
}

// anySet reports whether the user gave any of these flags.
func (flags historyFlags) anySet() bool {
	setsFormat := flags.format != "" || flags.keyed || flags.gaps
	setsTimes := flags.order != "" || flags.timeUnit != ""
	setsMeaning := len(flags.initial) > 0 || len(flags.functions) > 0 || len(flags.columns) > 0
	relaxes := len(flags.ignore) > 0 || flags.unpackRatio != formats.RatioMax
	return setsFormat || setsTimes || setsMeaning || relaxes
}

// locate resolves a command-line argument to a history file; see rundir.Locate. isRun is true if the
// argument names the directory of a recorded run. The name "-" means standard input.
//
// It refuses a run that has lost a part of its history, because the rest may well be valid.
func locate(name string) (file string, isRun bool, err error) {
	if name == pipeline.Stdin {
		return name, false, nil
	}

	file, isRun, err = rundir.Locate(name)
	if !isRun {
		return file, false, err
	}

	t, _ := harness.Dir(name).ReadTest() // the history can be read without it
	return file, true, rundir.Dir(name).CheckSizesOf(t.FileSizes, file)
}

// options validates the flags, and converts them into formats.Options.
func (flags historyFlags) options() (o formats.Options, err error) {
	const ratioMax = 1_000_000
	if err := usage.CheckRange("--unpack-ratio", flags.unpackRatio, 1, ratioMax); err != nil {
		return o, err
	}
	o.Format = flags.format
	o.Keyed = flags.keyed
	o.Columns = flags.columns
	o.RatioMax = flags.unpackRatio
	o.Ignore = flags.ignore
	o.Begun, o.Gaps = len(flags.initial) > 0, flags.gaps
	isNamed := func(f formats.Transactional) bool { return f.Name == flags.format }
	if flags.format != "" && !slices.ContainsFunc(formats.ForTransactions(), isNamed) {
		if _, err := formats.All().Find(flags.format); err != nil {
			return o, usage.Errorf("--format: %w", err)
		}
	}
	switch flags.order {
	case "":
	case "time":
		o.Order = history.ByTime
	case "index":
		o.Order = history.ByIndex
	default:
		return o, usage.Errorf("--order %q: choose time or index", flags.order)
	}
	if flags.timeUnit != "" {
		o.Unit, err = instant.ParseUnit(flags.timeUnit)
		if err != nil {
			return o, usage.Errorf("--time-unit: %w", err)
		}
	}
	o.Functions = map[string]history.Func{}
	for _, name := range slices.Sorted(maps.Keys(flags.functions)) {
		meant := flags.functions[name]
		if !slices.Contains(history.Funcs(), history.Func(meant)) {
			return o, usage.Errorf("--map %s=%s: choose one of %s",
				name, meant, textfmt.JoinNames(history.Funcs(), func(f history.Func) string { return string(f) }))
		}
		o.Functions[name] = history.Func(meant)
	}
	return o, nil
}

// givenInitial returns the values of --initial, or nil if that flag was not given.
func (flags historyFlags) givenInitial() (*history.Initial, error) {
	if len(flags.initial) == 0 {
		return nil, nil
	}
	initial, err := parseInitial(flags.initial)
	return &initial, err
}

// initialHelp is the help text of --initial.
const initialHelp = `initial values: a JSON value for every key, such as 0 or '[1,2]', ` +
	`or KEY=VALUE for one, such as x=0; may be repeated (default: empty; a bank's are inferred from its reads)`

// parseInitial parses the arguments of --initial. An argument that is valid JSON as a whole, such as 0 or
// {"x":1}, is the initial value of every key. Any other argument must be KEY=VALUE. The two forms cannot be
// confused, because JSON has no equals sign outside strings.
func parseInitial(texts []string) (initial history.Initial, err error) {
	initial.Keys = map[string]history.Value{}
	every := false
	for _, text := range texts {
		v, notWhole := history.ParseValue([]byte(text))
		if notWhole == nil {
			if every {
				return initial, usage.Errorf("--initial %s: you already gave another value for every key; "+
					"name the key, as in --initial x=%s", text, text)
			}
			initial.Every, every = v, true
			continue
		}
		key, v, named := splitKeyValue(text)
		if !named {
			return initial, invalidJSONError(text)
		}
		if _, twice := initial.Keys[key]; twice {
			return initial, usage.Errorf("--initial %s: you already gave a value for the key %s",
				text, history.ShowKey(key))
		}
		initial.Keys[key] = v
	}
	return initial, nil
}

// invalidJSONError returns the usage error for a malformed value. The usual cause is an unquoted string.
func invalidJSONError(text string) error {
	key, word, named := strings.Cut(text, "=")
	if !named {
		key, word = "", text
	} else {
		key += "="
	}
	if word == "" {
		return usage.Errorf("--initial %s: the value is missing; write one in JSON, such as --initial %s0", text, key)
	}
	return usage.Errorf("--initial %s: %s is not JSON; text needs quotes, as in --initial '%s%s'",
		text, word, key, string(history.Text(word)))
}

// splitKeyValue parses text of the form KEY=VALUE, where VALUE is JSON. The key may itself contain equals
// signs, so the text is split at the first one that is followed by valid JSON. The last result is false if
// there is no such equals sign.
func splitKeyValue(text string) (key string, v history.Value, named bool) {
	for at, c := range text {
		if c != '=' {
			continue
		}
		if v, err := history.ParseValue([]byte(text[at+1:])); err == nil {
			key = text[:at]
			if name, err := history.ParseValue([]byte(key)); err == nil {
				key = history.KeyOf(name)
			}
			return key, v, true
		}
	}
	return "", history.Absent, false
}
