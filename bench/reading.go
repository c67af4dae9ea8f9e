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

// reading is what a comparison of readers measures. Each measurement has a process of its own.
type reading struct {
	senkei   string // the binary
	dir      string // where the histories are written
	only     string // which rows, as a regular expression
	markdown string // file whose marked section becomes the table; empty is none
	rows     []effortRow
}

func historyCommand(opts *options) *cobra.Command {
	return readingRows(opts, "history", "Time and memory of senkei check on long histories, and bytes per second of readers", effortRows())
}

func isolationCommand(opts *options) *cobra.Command {
	return readingRows(opts, "isolation", "Time and memory of senkei check on long histories of transactions", isolationRows())
}

// readingRows returns the command of this name that measures some rows.
func readingRows(opts *options, name, short string, rows []effortRow) *cobra.Command {
	r := reading{senkei: "bin/senkei", rows: rows}
	cmd := &cobra.Command{
		Use:   name,
		Short: short,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := r.run(cmd.Context(), os.Stderr)
			if err != nil {
				return err
			}
			return errors.Join(opts.show(result), publish(r.markdown, "bench-"+name, result.page()))
		},
	}
	set := cmd.Flags()
	set.StringVar(&r.senkei, "senkei", r.senkei, "the binary of senkei")
	set.StringVar(&r.dir, "dir", r.dir, "directory for the histories, some gigabytes (default the system's temporary one)")
	set.StringVar(&r.only, "only", r.only, "measure only the rows whose text, as the progress shows it, matches this regular expression")
	set.StringVar(&r.markdown, "markdown", r.markdown, "file in which to write the table, between two comments that it has")
	return cmd
}

// effort is what a process took.
type effort struct {
	What      string    `json:"what"`
	History   recording `json:"history"`
	Bytes     int64     `json:"bytes"` // of the file
	Seconds   float64   `json:"seconds"`
	CPUs      float64   `json:"cpu_seconds"` // of all cores together
	PeakB     int64     `json:"peak_bytes"`
	secondMax float64   // what it has set itself; 0 is nothing
	peakMax   int64
	Ratio     float64 `json:"ratio,omitempty"` // to the time that the same history takes in JSON Lines
	ratioMax  float64
}

// effortRow is a row of the comparison.
type effortRow struct {
	what      string
	of        recording
	secondMax float64
	peakMax   int64
	ratioMax  float64 // to the time that the same history takes in JSON Lines
	args      func(r reading, path string) []string
}

func (w effortRow) String() string { return w.what + ": " + w.of.String() }

var (
	million    = recording{Operations: 1_000_000}
	millionCSV = recording{Operations: 1_000_000, Table: true}
	millionEDN = recording{Operations: 1_000_000, EDN: true}
	tenMillion = recording{Operations: 10_000_000}
	night      = recording{Operations: 30_000_000, Packed: true}
)

// proofSuffix is what the certificate of a history is called behind the history's own name.
const proofSuffix = ".certificate"

// isolationRows are the same for transactions.
func isolationRows() []effortRow {
	check := func(level ...string) func(reading, string) []string {
		return func(r reading, path string) []string { return append([]string{r.senkei, "check", path}, level...) }
	}
	lists := func(n int) recording { return recording{Operations: n, Transactions: "lists"} }
	registers := func(n int) recording { return recording{Operations: n, Transactions: "registers"} }
	skewed := func(r recording) recording { r.Skewed = true; return r }
	prove := func(r reading, path string) []string {
		return []string{r.senkei, "check", path, "--certificate", path + proofSuffix}
	}
	verify := func(r reading, path string) []string { return []string{r.senkei, "verify", path, path + proofSuffix} }
	return []effortRow{
		{"senkei check", lists(100_000), 0.5, 0, 0, check()},
		{"senkei check", lists(1_000_000), 3, 400e6, 0, check()},
		{"senkei check --certificate", lists(1_000_000), 0, 0, 0, prove},
		{"senkei verify", lists(1_000_000), 2, 0, 0, verify}, // of the row before
		{"senkei check", skewed(lists(1_000_000)), 5, 0, 0, check()},
		{"senkei check", recording{Operations: 1_000_000, EDN: true, Transactions: "lists"}, 3, 400e6, 0, check()},
		{"senkei check", lists(10_000_000), 35, 3e9, 0, check()},
		{"senkei check --level causal", registers(100_000), 0.7, 0, 0, check("--level", "causal")},
		{"senkei check --level causal", registers(1_000_000), 8, 0, 0, check("--level", "causal")},
		{"senkei check", skewed(registers(1_000_000)), 0, 0, 0, check()},
	}
}

// effortRows are what is measured of single operations unless --only picks some.
func effortRows() []effortRow {
	check := func(r reading, path string) []string { return []string{r.senkei, "check", path, "--check-time", "10m"} }
	trial := func(name string) func(reading, string) []string {
		return func(_ reading, path string) []string { return []string{self(), readingCommand, name, path} }
	}
	return []effortRow{
		{"senkei check", million, 2, 500e6, 0, check},
		{"senkei check", millionCSV, 0, 0, 2, check},
		{"senkei check", millionEDN, 4, 0, 0, check},
		{"senkei check", tenMillion, 20, 3e9, 0, check},
		{"senkei check", night, 60, 1e9, 0, check},
		{"wc -l", million, 0, 0, 0, func(_ reading, path string) []string { return []string{"wc", "-l", path} }},
		{simdReader, million, 0, 0, 0, trial(simdReader)},
		{ownReader, million, 0, 0, 0, trial(ownReader)},
		{goReader, million, 0, 0, 0, trial(goReader)},
		{regexpReader, million, 0, 0, 0, trial(regexpReader)},
	}
}

// efforts are the result of a comparison.
type efforts struct {
	CPUs    int      `json:"cpus"`
	Go      string   `json:"go"`
	Load    string   `json:"load"` // of the machine before, as the kernel tells it
	Efforts []effort `json:"efforts"`
}

func (r reading) run(ctx context.Context, progress io.Writer) (result *efforts, err error) {
	fits, err := regexp.Compile(r.only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}
	dir, err := os.MkdirTemp(r.dir, "senkei-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	result = newEfforts()
	var written recording
	path := filepath.Join(dir, "history")
	for _, w := range r.rows {
		if !fits.MatchString(w.String()) {
			continue
		}
		if written != w.of {
			fmt.Fprintf(progress, "write %s\n", w.of)
			text, err := json.Marshal(w.of)
			if err == nil {
				_, err = spend(ctx, []string{self(), readingCommand, "write", path, string(text)}, 0)
			}
			if err != nil {
				return nil, err
			}
			written = w.of
		}
		fmt.Fprintln(progress, w)
		e, err := r.measure(ctx, w, path)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(result.Efforts, func(e effort) bool { return e.What == w.what && e.History == million }); w.ratioMax > 0 && i >= 0 {
			e.Ratio = e.Seconds / result.Efforts[i].Seconds
		}
		result.Efforts = append(result.Efforts, e)
	}
	return result, nil
}

func (r reading) measure(ctx context.Context, w effortRow, path string) (effort, error) {
	info, err := os.Stat(path)
	if err != nil {
		return effort{}, err
	}
	args, code := w.args(r, path), 0
	if w.of.Skewed { // which is a violation
		code = 1
	}
	e, err := spend(ctx, args, code)
	e.What, e.History, e.Bytes, e.secondMax, e.peakMax, e.ratioMax = w.what, w.of, info.Size(), w.secondMax, w.peakMax, w.ratioMax
	if proof, missing := os.Stat(path + proofSuffix); missing == nil && args[len(args)-1] == path+proofSuffix {
		e.What += fmt.Sprintf(", %.1f MB of certificate", float64(proof.Size())/1e6)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", w, err)
	}
	return e, err
}

// spend runs a command and measures what that takes.
// It must end with an exit code. This process is to stay small: what it holds itself counts as held by those that it starts.
func spend(ctx context.Context, args []string, code int) (effort, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	began := time.Now()
	if err := cmd.Run(); cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != code {
		return effort{}, errors.Join(err, fmt.Errorf("it should end with exit code %d: %s", code, firstLine(said.String())))
	}
	usage := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	return effort{
		Seconds: time.Since(began).Seconds(),
		CPUs:    (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(),
		PeakB:   usage.Maxrss << 10,
	}, nil
}
