// Package coverage adds up the statements that the nodes of simulated runs have executed, for "senkei sim --cover".
//
// Go writes coverage data when a program exits, which a killed node never does. So the overlay keeps the raw counters in
// a mapped file (see its sim_counters.go), and this package decodes them.
package coverage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// Profile is the coverage of any number of runs. Only Add may be called concurrently.
type Profile struct {
	dirs map[string]string // of the packages, by import path

	mu       sync.Mutex
	programs map[string][][]*Function // by the name of the program's files, the package's number and the function's
	// functions has one entry for a function that several programs contain. It lacks generated code.
	functions map[position]*Function
}

// NewProfile returns an empty profile.
func NewProfile() *Profile {
	return &Profile{dirs: map[string]string{}, programs: map[string][][]*Function{}, functions: map[position]*Function{}}
}

type position struct {
	file         string
	line, column int
}

// Function is the coverage of one function, with the function literals in it.
type Function struct {
	Name       string
	File       string // the package's import path, and the file's name
	Line       int
	Statements int

	blocks []block
}

type block struct {
	line, column, endLine, endColumn, statements int

	executed bool
}

// Add adds the counters that the nodes of a run have left in dir, the directory of their world.
func (p *Profile) Add(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, entry := range entries {
		if program, ok := strings.CutSuffix(entry.Name(), ".covcounters"); ok {
			if err := p.addProgram(dir, program); err != nil {
				return fmt.Errorf("read the coverage: %w", err)
			}
		}
	}
	return nil
}

func (p *Profile) addProgram(dir, name string) error {
	counters, err := os.ReadFile(filepath.Join(dir, name+".covcounters"))
	if err != nil || len(counters) == 0 {
		return err
	}
	if p.programs[name] == nil {
		meta, err := os.ReadFile(filepath.Join(dir, name+".covmeta"))
		if err != nil {
			return err
		}
		packages, err := decodePackages(meta)
		if err != nil {
			return err
		}
		p.register(packages)
		p.programs[name] = packages
	}
	return markExecuted(p.programs[name], counters)
}

// register adds a program's functions to the profile. It replaces those that the profile has already.
func (p *Profile) register(packages [][]*Function) {
	generated := map[string]bool{}
	for _, functions := range packages {
		for i, f := range functions {
			if _, known := generated[f.File]; !known {
				generated[f.File] = p.isGenerated(f.File)
			}
			if generated[f.File] || len(f.blocks) == 0 {
				continue
			}
			at := position{f.File, f.Line, f.blocks[0].column}
			functions[i] = cmp.Or(p.functions[at], f)
			p.functions[at] = functions[i]
		}
	}
}

func (p *Profile) sortedFunctions() []*Function {
	return slices.SortedFunc(maps.Values(p.functions), func(a, b *Function) int {
		return cmp.Or(cmp.Compare(a.File, b.File), a.Line-b.Line, a.blocks[0].column-b.blocks[0].column)
	})
}

// Header is the first line of a written profile.
const Header = "mode: set"

// Write writes the profile for "go tool cover". It is an error if the profile is empty.
func (p *Profile) Write(w io.Writer) error {
	if len(p.functions) == 0 {
		return errors.New("no node recorded any coverage")
	}
	text := []byte(Header + "\n")
	for _, f := range p.sortedFunctions() {
		for _, b := range f.blocks {
			count := 0
			if b.executed {
				count = 1
			}
			text = fmt.Appendf(text, "%s:%d.%d,%d.%d %d %d\n", f.File, b.line, b.column, b.endLine, b.endColumn, b.statements, count)
		}
	}
	_, err := w.Write(text)
	return err
}

// Statements counts the statements.
func (p *Profile) Statements() (executed, all int) {
	for _, f := range p.functions {
		all += f.Statements
		for _, b := range f.blocks {
			if b.executed {
				executed += b.statements
			}
		}
	}
	return executed, all
}

// Unentered returns the functions that no node entered, the largest first.
func (p *Profile) Unentered() []*Function {
	functions := slices.DeleteFunc(p.sortedFunctions(), func(f *Function) bool {
		return slices.ContainsFunc(f.blocks, func(b block) bool { return b.executed })
	})
	slices.SortStableFunc(functions, func(a, b *Function) int { return b.Statements - a.Statements })
	return functions
}
