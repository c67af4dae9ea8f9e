package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"
)

// fileBench implements two commands, "history" and "isolation". Both generate long history files, run a
// command such as "senkei check" on each file, and compare its time and memory with targets. Each measurement
// runs in a process of its own. To add a measurement, add a row to historyRows or isolationRows.
type fileBench struct {
	senkei   string // path of the senkei binary
	dir      string // where the histories are written
	only     string // regular expression that selects rows
	markdown string // if set, the file in which to publish the table
	rows     []fileRow
	known    string // if set, a folder of histories with known answers; see measureKnown
}

func historyCommand(opts *options) *cobra.Command {
	return fileBenchCommand(opts, "history",
		"Time and memory of senkei check on long histories, and bytes per second of readers", historyRows())
}

func isolationCommand(opts *options) *cobra.Command {
	return fileBenchCommand(opts, "isolation", "Time and memory of senkei check on long histories of transactions",
		isolationRows())
}

// fileBenchCommand returns a subcommand that measures the given rows.
func fileBenchCommand(opts *options, name, short string, rows []fileRow) *cobra.Command {
	r := fileBench{senkei: "bin/senkei", rows: rows}
	cmd := &cobra.Command{
		Use:   name,
		Short: short,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := r.run(cmd.Context(), os.Stderr)
			if err != nil {
				return err
			}
			return errors.Join(opts.show(result), publish(r.markdown, "bench-"+name, result.markdown()))
		},
	}
	set := cmd.Flags()
	set.StringVar(&r.senkei, "senkei", r.senkei, "the binary of senkei")
	set.StringVar(&r.dir, "dir", r.dir,
		"directory for the histories, some gigabytes (default the system's temporary one)")
	set.StringVar(&r.only, "only", r.only,
		"measure only the rows whose text, as the progress shows it, matches this regular expression")
	if name == "isolation" {
		set.StringVar(&r.known, "known", r.known,
			"also check the histories that expected.tsv in this folder lists: file, format, level, yes or no")
	}
	set.StringVar(&r.markdown, "markdown", r.markdown,
		"file in which to write the table, between two comments that it has")
	return cmd
}

// fileResult holds the time and memory that one command used on one history file, together with the limits that
// the command is meant to stay within.
type fileResult struct {
	What      string      `json:"what"`
	History   historySpec `json:"history"`
	Bytes     int64       `json:"bytes"` // size of the history file
	Seconds   float64     `json:"seconds"`
	CPUs      float64     `json:"cpu_seconds"` // CPU time, summed over all cores
	PeakB     int64       `json:"peak_bytes"`
	secondMax float64     // the target time; 0 if there is none
	peakMax   int64
	Ratio     float64 `json:"ratio,omitempty"` // Seconds divided by the time for historySpec.baseline
	ratioMax  float64
}

// fileRow describes one measurement: a history, the command to run on it, and the time and memory limits that
// the command should stay within. A limit of 0 means none.
type fileRow struct {
	what      string
	of        historySpec
	secondMax float64 // time limit in seconds
	peakMax   int64   // limit on peak memory in bytes
	ratioMax  float64 // time limit, as a multiple of the time for historySpec.baseline
	args      func(r fileBench, path string) []string
}

func (r fileRow) String() string { return r.what + ": " + r.of.String() }

var (
	million    = historySpec{Operations: 1_000_000}
	millionCSV = historySpec{Operations: 1_000_000, Table: true}
	millionEDN = historySpec{Operations: 1_000_000, EDN: true}
	tenMillion = historySpec{Operations: 10_000_000}
	overnight  = historySpec{Operations: 30_000_000, Packed: true}
)

// certificateSuffix is appended to a history's path to name its certificate.
const certificateSuffix = ".certificate"

// isolationRows returns the rows of the isolation command.
func isolationRows() []fileRow {
	check := func(level ...string) func(fileBench, string) []string {
		return func(r fileBench, path string) []string { return append([]string{r.senkei, "check", path}, level...) }
	}
	lists := func(n int) historySpec { return historySpec{Operations: n, Transactions: "lists"} }
	registers := func(n int) historySpec { return historySpec{Operations: n, Transactions: "registers"} }
	skewed := func(r historySpec) historySpec { r.Skewed = true; return r }
	blind := func(r historySpec) historySpec { r.Blind = true; return r }
	prove := func(r fileBench, path string) []string {
		return []string{r.senkei, "check", path, "--certificate", path + certificateSuffix}
	}
	verify := func(r fileBench, path string) []string {
		return []string{r.senkei, "verify", path, path + certificateSuffix}
	}
	return []fileRow{
		{"senkei check", lists(100_000), 0.5, 0, 0, check()},
		{"senkei check", lists(1_000_000), 3, 400e6, 0, check()},
		{"senkei check --certificate", lists(1_000_000), 0, 0, 0, prove},
		{"senkei verify", lists(1_000_000), 2, 0, 0, verify}, // verifies the previous row's certificate
		{"senkei check", skewed(lists(1_000_000)), 5, 0, 0, check()},
		{"senkei check", historySpec{Operations: 1_000_000, EDN: true, Transactions: "lists"}, 3, 400e6, 0, check()},
		{"senkei check", lists(10_000_000), 35, 3e9, 0, check()},
		{"senkei check --level causal", registers(100_000), 0.7, 0, 0, check("--level", "causal")},
		{"senkei check --level causal", registers(1_000_000), 8, 0, 0, check("--level", "causal")},
		{"senkei check", skewed(registers(1_000_000)), 0, 0, 0, check()},
		{"senkei check", blind(registers(10_000)), 0, 0, 0, check()},
		{"senkei check", blind(registers(100_000)), 0, 0, growthMax, check()},
		{"senkei check", blind(registers(1_000_000)), 0, 0, growthMax, check()},
	}
}

// historyRows returns the rows of the history command.
func historyRows() []fileRow {
	check := func(r fileBench, path string) []string {
		return []string{r.senkei, "check", path, "--check-time", "10m"}
	}
	trial := func(name string) func(fileBench, string) []string {
		return func(_ fileBench, path string) []string { return []string{selfPath(), readingCommand, name, path} }
	}
	return []fileRow{
		{"senkei check", million, 2, 500e6, 0, check},
		{"senkei check", millionCSV, 0, 0, 2, check},
		{"senkei check", millionEDN, 4, 0, 0, check},
		{"senkei check", tenMillion, 20, 3e9, 0, check},
		{"senkei check", overnight, 60, 1e9, 0, check},
		{"wc -l", million, 0, 0, 0, func(_ fileBench, path string) []string { return []string{"wc", "-l", path} }},
		{simdReader, million, 0, 0, 0, trial(simdReader)},
		{ownReader, million, 0, 0, 0, trial(ownReader)},
		{goReader, million, 0, 0, 0, trial(goReader)},
		{regexpReader, million, 0, 0, 0, trial(regexpReader)},
	}
}

// fileReport is the result of the history and isolation commands.
type fileReport struct {
	CPUs    int          `json:"cpus"`
	Go      string       `json:"go"`
	Load    string       `json:"load"` // the machine's load average at the start
	Efforts []fileResult `json:"efforts"`
	Known   []knownGroup `json:"known,omitempty"`
}

// run measures the selected rows in order. Consecutive rows with the same historySpec share one file.
//
// The file is generated in a child process. Generating it here would grow this process and inflate the
// measured memory; see runMeasured.
func (b fileBench) run(ctx context.Context, progress io.Writer) (result *fileReport, err error) {
	fits, err := regexp.Compile(b.only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}
	dir, err := os.MkdirTemp(b.dir, "senkei-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	result = newFileReport()
	var written historySpec
	path := filepath.Join(dir, "history")
	for _, w := range b.rows {
		if !fits.MatchString(w.String()) {
			continue
		}
		if written != w.of {
			fmt.Fprintf(progress, "write %s\n", w.of)
			text, err := json.Marshal(w.of)
			if err == nil {
				_, err = runMeasured(ctx, []string{selfPath(), readingCommand, "write", path, string(text)}, 0)
			}
			if err != nil {
				return nil, err
			}
			written = w.of
		}
		fmt.Fprintln(progress, w)
		e, err := b.measure(ctx, w, path)
		if err != nil {
			return nil, err
		}
		baseline, _ := w.of.baseline()
		isBaseline := func(e fileResult) bool { return e.What == w.what && e.History == baseline }
		if i := slices.IndexFunc(result.Efforts, isBaseline); w.ratioMax > 0 && i >= 0 {
			e.Ratio = e.Seconds / result.Efforts[i].Seconds
		}
		result.Efforts = append(result.Efforts, e)
	}
	if b.known != "" {
		result.Known, err = b.measureKnown(ctx, progress)
	}
	return result, err
}

func (b fileBench) measure(ctx context.Context, w fileRow, path string) (fileResult, error) {
	info, err := os.Stat(path)
	if err != nil {
		return fileResult{}, err
	}
	args, code := w.args(b, path), 0
	if w.of.Skewed || w.of.Blind { // senkei check finds the violation
		code = 1
	}
	e, err := runMeasured(ctx, args, code)
	e.What = w.what
	e.History = w.of
	e.Bytes = info.Size()
	e.secondMax = w.secondMax
	e.peakMax = w.peakMax
	e.ratioMax = w.ratioMax
	if proof, missing := os.Stat(path + certificateSuffix); missing == nil &&
		args[len(args)-1] == path+certificateSuffix {
		e.What += fmt.Sprintf(", %.1f MB of certificate", float64(proof.Size())/1e6)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", w, err)
	}
	return e, err
}

// runMeasured runs the command line in args, and measures its time and peak memory. It returns an error if
// the command exits with any status other than code.
//
// The kernel counts the parent's resident memory towards the child's peak, so the calling process must stay
// small.
func runMeasured(ctx context.Context, args []string, code int) (fileResult, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	began := time.Now()
	if err := cmd.Run(); cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != code {
		return fileResult{}, errors.Join(err, fmt.Errorf("it should end with exit code %d: %s",
			code, firstLine(output.String())))
	}
	usage := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	return fileResult{
		Seconds: time.Since(began).Seconds(),
		CPUs:    (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(),
		PeakB:   usage.Maxrss << 10,
	}, nil
}
