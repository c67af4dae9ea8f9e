package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// This file implements the "bugs" command. It measures how soon "senkei sim" finds bugs that other projects have fixed.

type bugBench struct {
	senkei, module, dir string
	budget              time.Duration
	firstSeeds          []uint
}

func bugsCommand(opts *options) *cobra.Command {
	b := bugBench{}
	cmd := &cobra.Command{
		Use:   "bugs [PROJECT or NUMBER]...",
		Short: "CPU time until senkei sim finds fixed bugs of etcd, NATS, hashicorp/raft and Badger",
		RunE: func(cmd *cobra.Command, names []string) error {
			bugs, err := selectBugs(names)
			if err != nil {
				return err
			}
			if err := b.prepare(); err != nil {
				return err
			}

			if len(b.firstSeeds) > 0 {
				result, err := b.searchRanges(cmd.Context(), bugs)
				if err != nil {
					return err
				}
				return opts.show(result)
			}

			result, err := b.searchBothVersions(cmd.Context(), bugs)
			if err != nil {
				return err
			}
			return opts.show(result)
		},
	}
	cache, _ := os.UserCacheDir()
	set := cmd.Flags()
	set.StringVar(&b.senkei, "senkei", "bin/senkei", "the binary of senkei")
	set.StringVar(&b.module, "module", "internal/dev/bench", "the directory of this module")
	set.StringVar(&b.dir, "dir", filepath.Join(cmp.Or(cache, os.TempDir()), "senkei-bench-bugs"),
		"the directory for modules, results and runs; remove it to measure anew")
	set.DurationVar(&b.budget, "budget", 10*time.Minute, "the CPU time for each search")
	set.UintSliceVar(&b.firstSeeds, "from", nil,
		"search only the affected versions, once from each of these seeds, and print the geometric mean of the times")
	return cmd
}

// selectBugs returns the bugs with the given projects or numbers, or all if there are no names.
func selectBugs(names []string) ([]fixedBug, error) {
	if len(names) == 0 {
		return fixedBugs, nil
	}
	var selected []fixedBug
	for _, name := range names {
		before := len(selected)
		for _, bug := range fixedBugs {
			if name == bug.number || strings.EqualFold(name, bug.project.name) {
				selected = append(selected, bug)
			}
		}
		if len(selected) == before {
			return nil, fmt.Errorf("%s is neither a project nor a number in fixed_bugs.go", name)
		}
	}
	return selected, nil
}

// bugRow is the result for one bug.
type bugRow struct {
	Bug      string     `json:"bug"`
	Affected bugOutcome `json:"affected"`
	Fixed    bugOutcome `json:"fixed"`
}

// bugOutcome is the result for one bug and one version.
type bugOutcome struct {
	Version  string        `json:"version"`
	Searched time.Duration `json:"searched"`
	Found    *sighting     `json:"found"` // nil unless it was found within the budget
}

type bugsResult []bugRow

// prepare checks the flags, and makes their paths absolute.
func (b *bugBench) prepare() (err error) {
	if b.budget <= 0 {
		return errors.New("--budget: give a positive time, such as 10m")
	}
	if slices.Contains(b.firstSeeds, 0) {
		return errors.New("--from: seeds begin at 1")
	}
	for _, path := range []*string{&b.senkei, &b.dir} {
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}
	return nil
}

// searchBothVersions searches the affected version of each bug from seed 1. If it finds the bug, it searches the fixed
// version too.
func (b *bugBench) searchBothVersions(ctx context.Context, bugs []fixedBug) (result bugsResult, err error) {
	for _, bug := range bugs {
		row := bugRow{Bug: bug.String()}
		row.Fixed.Version = bug.fixed
		row.Affected, err = b.search(ctx, bug, bug.affected, 1)
		if err == nil && row.Affected.Found != nil {
			row.Fixed, err = b.search(ctx, bug, bug.fixed, 1)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", row.Bug, err)
		}
		result = append(result, row)
	}
	return result, nil
}

func (o bugOutcome) String() string {
	switch {
	case o.Found != nil:
		return fmt.Sprintf("%s: found after %.0f s", o.Version, o.Found.CPU.Seconds())
	case o.Searched > 0:
		return fmt.Sprintf("%s: not in %.0f s", o.Version, o.Searched.Seconds())
	}
	return o.Version + ": not tried"
}

func (r bugsResult) print(w io.Writer) {
	fmt.Fprint(w, "| bug | affected version | fixed version |\n|---|---|---|\n")
	score := 0
	for _, row := range r {
		fmt.Fprintf(w, "| %s | %s | %s |\n", row.Bug, row.Affected, row.Fixed)
		if row.Affected.Found != nil && row.Fixed.Found == nil {
			score++
		}
	}
	fmt.Fprintf(w, "| **found in the affected version only** | **%d of %d** | |\n", score, len(r))
}
