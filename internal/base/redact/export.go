package redact

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file keeps credentials out of the commands that a run stores. Each moves into this process's environment, and a
// reference such as env:SENKEI_SET_PASSWORD takes its place. So the command still works in child processes, and a later
// process can name the value that it lacks.

const (
	// ReferencePrefix marks a value that is to be read from the environment. For example, "env:PGPASSWORD" stands for
	// the value of $PGPASSWORD.
	ReferencePrefix = "env:"
	// ExportPrefix begins the names of the environment variables that [Export] sets.
	ExportPrefix = "SENKEI_SET_"
)

// exportMu makes the choice of a variable atomic, for Go tests that run in parallel.
var exportMu sync.Mutex

// Export puts the value of the named setting into this process's environment, and returns a reference to it.
func Export(name, value string) (reference string, err error) {
	exportMu.Lock()
	defer exportMu.Unlock()

	// Another run of this process may still need its own value.
	preferred := ExportPrefix + variableName(name)
	source := preferred
	for n := 2; os.Getenv(source) != "" && os.Getenv(source) != value; n++ {
		source = fmt.Sprintf("%s_%d", preferred, n)
	}

	if err := os.Setenv(source, value); err != nil {
		return "", fmt.Errorf("keep the value of %s: %w", name, err)
	}
	return ReferencePrefix + source, nil
}

// exportedArg matches an argument that [ExportArgs] has rewritten. Any other "env:" belongs to the program.
var exportedArg = regexp.MustCompile(`^([\w.-]+=)?` + ReferencePrefix + `(` + ExportPrefix + `\w*)$`)

// ExportArgs exports the values of those arguments that hold a credential, and replaces them in place by references.
// It fails if args already has a reference whose variable is not set.
func ExportArgs(args []string) error {
	expanded, err := ExpandArgs(args)
	if err != nil {
		return err
	}

	for i, arg := range args {
		// Whether an argument is a credential may depend on those before it, as in "--token a8Kq2x".
		holdsCredential := len(credentialsIn(expanded[:i+1])) > len(credentialsIn(expanded[:i]))
		if !holdsCredential || exportedArg.MatchString(arg) {
			continue
		}

		name, kept := "argument", ""
		if flag, _, hasValue := strings.Cut(arg, "="); hasValue && isSettingName(flag) && !followsItsName(expanded, i) {
			name, kept = flag, flag+"="
		} else if i > 0 && isSettingName(args[i-1]) && strings.HasPrefix(args[i-1], "-") {
			name = args[i-1]
		}
		reference, err := Export(name, arg[len(kept):])
		if err != nil {
			return err
		}
		args[i] = kept + reference
	}
	return nil
}

// followsItsName reports whether the whole of args[i] is a credential, even if it has an equals sign, as base64 does.
func followsItsName(args []string, i int) bool {
	isWhole := func(s Setting) bool { return s.Value == args[i] }
	return slices.ContainsFunc(credentialsIn(args[:i+1]), isWhole)
}

// ExpandArgs returns args with the values that [ExportArgs] has replaced. The error names a variable that is not set.
func ExpandArgs(args []string) ([]string, error) {
	expanded := slices.Clone(args)
	for i, arg := range args {
		m := exportedArg.FindStringSubmatch(arg)
		if m == nil {
			continue
		}
		value := os.Getenv(m[2])
		if value == "" {
			return nil, fmt.Errorf("%s stands for a secret, which no run stores: set the environment variable %s", arg, m[2])
		}
		expanded[i] = m[1] + value
	}
	return expanded, nil
}

// trailingReference matches a reference at the end of an argument, as in --set=password=env:PGPASSWORD.
var trailingReference = regexp.MustCompile(`(?:^|=)` + ReferencePrefix + `(\w+)\??$`)

// ReferencedVariables returns the names of the environment variables to which arguments of Senkei refer, sorted.
func ReferencedVariables(args []string) (names []string) {
	for _, arg := range args {
		if m := trailingReference.FindStringSubmatch(arg); m != nil {
			names = append(names, m[1])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// FromArgs returns a Redactor for the credentials in a program's arguments, which must be expanded.
func FromArgs(args []string) *Redactor {
	secrets := Set{}
	secrets.Add(credentialsIn(args)...)
	return New(secrets)
}

// credentialsIn returns the credentials in arguments that no shell will expand any more. So unlike [ScanArgs], it takes
// --password=$ecret literally. The path of an existing file, as in --peer-key=/tls/n1, is no credential.
func credentialsIn(args []string) []Setting {
	return slices.DeleteFunc(append(scanWords(args), ScanArgs(args)...), func(s Setting) bool {
		return !IsCredential(s.Name, s.Value) || isExistingPath(s.Value)
	})
}

func isExistingPath(value string) bool {
	if !strings.ContainsAny(value, "/"+string(os.PathSeparator)) {
		return false
	}
	_, err := os.Stat(value)
	return err == nil
}
