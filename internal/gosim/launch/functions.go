package launch

import (
	"cmp"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/systems/declared/description"
	"senkei/internal/base/spelling"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/abi"
	"senkei/internal/run/usage"
	"senkei/nemesis"
)

// This file refuses a schedule that names a function which the store does not have, and warns of ambiguous names.

// nearNamesMax is how many names a refusal or a warning lists.
const nearNamesMax = 5

// CheckFunctions returns a usage error if the schedule names a function that none of the nodes' programs has. Every run
// begins with this check.
func (b *Build) CheckFunctions(s nemesis.Schedule) error {
	names := s.Functions()
	if len(names) == 0 {
		return nil
	}
	b.symbolsOnce.Do(func() { b.symbols, b.symbolsErr = readStoreFunctions(b.programs()) })
	if b.symbolsErr != nil {
		return fmt.Errorf("list the store's functions: %w", b.symbolsErr)
	}

	for _, name := range names {
		if err := checkFunction(name, b.symbols); err != nil {
			return usage.Wrap(err)
		}
	}
	return nil
}

func checkFunction(name string, symbols []string) error {
	if slices.ContainsFunc(symbols, func(symbol string) bool { return abi.NamesFunction(name, symbol) }) {
		return nil
	}

	advice := "write a name as stack traces show it, such as store.Compact or mvcc.(*store).Compact"
	if near := nearFunctions(name, symbols); len(near) > 0 {
		advice = "the nearest are " + strings.Join(near, ", ")
	}
	return fmt.Errorf("the schedule names the function %s, which no program of the store has: %s", name, advice)
}

// nearFunctions returns the functions whose own names, without package and receiver, are most like that of name.
func nearFunctions(name string, symbols []string) []string {
	ownName := func(symbol string) string { return symbol[strings.LastIndexByte(symbol, '.')+1:] }
	var candidates []string
	for _, symbol := range symbols {
		candidates = append(candidates, ownName(symbol))
	}

	// Nearest takes the first name that begins with the wrong one, so the shortest must come first.
	slices.SortFunc(candidates, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	nearest := spelling.Nearest(ownName(name), slices.Compact(candidates))
	if nearest == "" {
		return nil
	}

	// If the package and receiver fit some of these functions, the others are of no interest.
	qualifier := strings.TrimSuffix(name, ownName(name))
	var near, qualified []string
	for _, symbol := range symbols {
		if !strings.EqualFold(ownName(symbol), nearest) {
			continue
		}
		short := withoutImportPath(symbol)
		near = append(near, short)
		if abi.NamesFunction(qualifier+ownName(symbol), symbol) {
			qualified = append(qualified, short)
		}
	}
	if len(qualified) > 0 {
		near = qualified
	}

	slices.Sort(near)
	near = slices.Compact(near)
	return near[:min(len(near), nearNamesMax)]
}

// withoutImportPath returns a symbol from its package's last element on, as in "mvcc.(*store).Compact".
func withoutImportPath(symbol string) string {
	beforeTypeArguments, _, _ := strings.Cut(symbol, "[")
	return symbol[strings.LastIndexByte(beforeTypeArguments, '/')+1:]
}

// ambiguityWarnings returns a warning for each name in the schedule that stands for several functions. It must follow
// [Build.CheckFunctions].
func (b *Build) ambiguityWarnings(s nemesis.Schedule) (warnings []string) {
	for _, name := range s.Functions() {
		if warning := ambiguityWarning(name, b.symbols); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

// ignoredInNames matches the parts of a symbol that [abi.NamesFunction] does not compare.
var ignoredInNames = regexp.MustCompile(`\[.*\]|[(*)]`)

// ambiguityWarning returns a warning if name stands for several functions, and otherwise "". A run reports only the name
// that the user wrote, so a fault in a request's handler would pass for one in the storage code of the same name.
func ambiguityWarning(name string, symbols []string) string {
	var functions []string
	for _, symbol := range symbols {
		if abi.NamesFunction(name, symbol) {
			functions = append(functions, ignoredInNames.ReplaceAllString(symbol, ""))
		}
	}
	slices.Sort(functions)
	functions = slices.Compact(functions)
	if len(functions) < 2 {
		return ""
	}

	var examples []string
	for _, f := range functions[:min(len(functions), nearNamesMax)] {
		examples = append(examples, withoutImportPath(f))
	}
	return fmt.Sprintf("The name %s stands for %d functions, such as %s, and the faults took whichever came first. "+
		"To choose one, add its receiver or its package.", name, len(functions), textfmt.Enumerate(examples))
}

// readStoreFunctions returns the functions in which a trap can spring, for all programs in dir that nodes run.
func readStoreFunctions(dir string) ([]string, error) {
	programs, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	var all []string
	for _, p := range programs {
		if description.IsClientSide(p.Name()) {
			continue
		}
		symbols, err := readFunctionNames(filepath.Join(dir, p.Name()))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.Name(), err)
		}
		all = append(all, symbols...)
	}
	return slices.DeleteFunc(all, func(symbol string) bool { return strings.HasPrefix(symbol, "runtime.") }), nil
}

// readFunctionNames returns the symbols of all functions of a Go executable. Unlike debug/gosym, it includes those that
// exist only as inlined code.
func readFunctionNames(path string) ([]string, error) {
	file, err := elf.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	section := file.Section(".gopclntab")
	if section == nil {
		return nil, errors.New("it has no table of functions")
	}
	table, err := section.Data()
	if err != nil {
		return nil, err
	}

	// This is the start of the runtime's pcHeader. The names come first after it, and each ends with a zero byte.
	var header struct {
		_                [32]byte
		Names, NextTable uint64
	}
	_, err = binary.Decode(table, file.ByteOrder, &header)
	if err != nil || header.Names > header.NextTable || header.NextTable > uint64(len(table)) {
		return nil, errors.New("its table of functions has an unknown format")
	}
	return strings.FieldsFunc(string(table[header.Names:header.NextTable]), func(r rune) bool { return r == 0 }), nil
}
