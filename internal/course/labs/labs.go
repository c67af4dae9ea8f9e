package labs

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"senkei/internal/base/yamlread"
)

//go:embed *.yaml
var files embed.FS

// names lists the labs in the order in which students do them.
var names = []string{"election", "replication", "storage", "snapshots", "membership"}

// Lab is an exercise in which a student writes one part of the node. It is loaded from NAME.yaml in this
// directory. To add a lab, write that file and add NAME to the names list.
//
// Unknown YAML keys are errors. If you rename a key of Lab, File, Test or Text, rename it in every lab's file too.
type Lab struct {
	Name      string `yaml:"-"`
	Hours     string `yaml:"hours"` // expected effort for a reader of the paper, such as "3 to 5"
	Functions []File `yaml:"functions"`
	// Scripts names the scripts in node/raft/testdata that must pass, in teaching order. The first comment of
	// each script states the rule that the script checks.
	Scripts []string `yaml:"scripts"`
	Tests   []Test   `yaml:"tests"` // run after the scripts
	English Text     `yaml:"en"`
	// The Japanese field holds a translation of the English field.
	Japanese Text `yaml:"ja"`
}

// File names a source file, and the functions in it that the student must write.
type File struct {
	Path  string   `yaml:"path"`  // relative to the root of the source tree
	Names []string `yaml:"names"` // function names; a method is written as Type.method
}

// Test is a test in the source tree that checks a rule.
type Test struct {
	Package string `yaml:"package"` // relative to the source root, such as node/storage
	Run     string `yaml:"run"`     // a pattern for go test -run
	Rule    string `yaml:"rule"`
}

// Text is a lab's prose in one language.
type Text struct {
	Summary   string   `yaml:"summary"`
	Questions []string `yaml:"questions"` // to answer before writing code
	Hints     []string `yaml:"hints"`     // three, from vague to specific
}

// HintSteps is how many hints each lab has.
const HintSteps = 3

// All returns the labs in the order in which students do them.
func All() ([]Lab, error) {
	var all []Lab
	for _, name := range names {
		text, err := files.ReadFile(name + ".yaml")
		if err != nil {
			return nil, err
		}
		lab := Lab{Name: name}
		if err := yamlread.Unmarshal(text, &lab, yaml.Strict()); err != nil {
			return nil, fmt.Errorf("%s.yaml: %w", name, err)
		}
		all = append(all, lab)
	}
	return all, nil
}

// Find returns the lab with the given name.
func Find(name string) (Lab, error) {
	all, err := All()
	if err != nil {
		return Lab{}, err
	}
	i := slices.IndexFunc(all, func(l Lab) bool { return l.Name == name })
	if i < 0 {
		return Lab{}, fmt.Errorf("unknown lab %q; choose one of %s", name, strings.Join(names, ", "))
	}
	return all[i], nil
}

// packages returns the directories of the lab's functions and tests.
func (l Lab) packages() []string {
	dirs := []string{"node/raft"}
	for _, t := range l.Tests {
		dirs = append(dirs, t.Package)
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}
