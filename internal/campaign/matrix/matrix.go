package matrix

import (
	"crypto/sha256"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"senkei/internal/base/cmdline"
	"senkei/internal/base/schema"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// Matrix defines a set of runs: the cross product of its systems, bugs, workloads, faults, runtimes and seeds. An empty
// list counts as a single entry with the default value of "senkei run".
//
// Users write a matrix as a YAML file, so the YAML keys must not change.
type Matrix struct {
	Name      string   `yaml:"name"`      // also names the results directory
	Systems   []string `yaml:"systems"`   // names or description files
	Bugs      []string `yaml:"bugs"`      // known bugs (see package bugs) to build into the reference node
	Workloads []string `yaml:"workloads"` // names
	Faults    []string `yaml:"faults"`    // each is a comma-separated list of kinds, a profile, or "none"
	Runtimes  []string `yaml:"runtimes"`  // names
	Seeds     string   `yaml:"seeds"`     // such as 7 or 1-3
	Time      string   `yaml:"time"`      // duration of each run's main phase, such as 60s
	Arguments []string `yaml:"arguments"` // further flags of every run, such as --clients=20
}

// Cell is one combination of a matrix's parameters, and so one run.
//
// A Cell is saved as part of its Outcome, so its JSON names must not change.
type Cell struct {
	System   string `json:"system"`
	Bug      string `json:"bug,omitempty"`
	Workload string `json:"workload"`
	Faults   string `json:"faults"`
	Runtime  string `json:"runtime"`
	Seed     uint64 `json:"seed"`
}

const (
	fileBytesMax = 1 << 20
	// CellsMax is the maximum number of cells in a matrix.
	CellsMax = 100_000
)

// Read reads a matrix from YAML. Its errors say which line is wrong and how to fix it.
func Read(r io.Reader) (Matrix, error) { return schema.Read[Matrix](r, fileBytesMax) }

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// Validate checks the fields Name, Time and Seeds, and that the matrix does not expand to more than CellsMax
// runs. It does not check the parameters of the individual runs. A mistake such as an unknown workload is
// reported later, by the runs that use it.
func (m Matrix) Validate() error {
	if !validName.MatchString(m.Name) {
		return fmt.Errorf("name %q: it names a folder, with at most 64 letters, digits, dots, underscores and dashes",
			m.Name)
	}
	if m.Time != "" {
		if d, err := time.ParseDuration(m.Time); err != nil || d <= 0 {
			return fmt.Errorf("time %q: write a duration such as 60s", m.Time)
		}
	}
	first, last, err := m.seeds()
	if err != nil {
		return err
	}
	count := float64(last-first) + 1
	for _, axis := range [][]string{m.Systems, m.Bugs, m.Workloads, m.Faults, m.Runtimes} {
		count *= float64(max(1, len(axis)))
	}
	if count > CellsMax {
		return fmt.Errorf("%.0f runs are more than %d: leave some out", count, CellsMax)
	}
	return nil
}

func (m Matrix) seeds() (first, last uint64, err error) {
	if m.Seeds == "" {
		return 1, 1, nil
	}
	first, last, ok := cmdline.ParseSeeds(m.Seeds)
	if !ok {
		return 0, 0, fmt.Errorf("seeds %q: write one number, or two such as 1-10, the smaller first", m.Seeds)
	}
	return first, last, nil
}

// Cells returns all combinations in execution order, with the seed varying fastest. The matrix must
// be valid.
func (m Matrix) Cells() []Cell {
	first, last, err := m.seeds()
	if err != nil {
		panic(fmt.Sprintf("matrix: cells of what is not valid: %v", err))
	}
	var all []Cell
	var c Cell
	for _, c.System = range orDefault(m.Systems) {
		for _, c.Bug = range orDefault(m.Bugs) {
			for _, c.Workload = range orDefault(m.Workloads) {
				for _, c.Faults = range orDefault(m.Faults) {
					for _, c.Runtime = range orDefault(m.Runtimes) {
						// A plain "c.Seed <= last" would loop forever if "last" is the largest uint64,
						// because c.Seed wraps around to 0.
						for c.Seed = first; c.Seed-first <= last-first; c.Seed++ {
							all = append(all, c)
						}
					}
				}
			}
		}
	}
	return all
}

func orDefault(axis []string) []string {
	if len(axis) == 0 {
		return []string{""}
	}
	return axis
}

// isProfile reports whether an entry of Matrix.Faults names a profile, which is a predefined mix of faults.
// It returns false for a word that also names a fault kind, such as "partition".
func isProfile(faults string) bool {
	if _, err := nemesis.Kinds().Named(faults); err == nil {
		return false
	}
	_, err := scenes.FindMix(nil, faults)
	return err == nil
}

// Args are the arguments of "senkei run" for the cell.
func (m Matrix) Args(c Cell) []string {
	args, faults := []string{fmt.Sprintf("--seed=%d", c.Seed)}, "nemesis"
	if isProfile(c.Faults) {
		faults = "profile"
	}
	for _, flag := range []struct{ name, value string }{
		{"system", c.System}, {"bug", c.Bug}, {"workload", c.Workload}, {faults, c.Faults},
		{"runtime", c.Runtime}, {"time", m.Time},
	} {
		if flag.value != "" {
			args = append(args, "--"+flag.name+"="+flag.value)
		}
	}
	return append(args, m.Arguments...)
}

// String returns the cell's display name.
func (c Cell) String() string {
	seed := fmt.Sprintf("seed %d", c.Seed)
	if combination := c.Combination(); combination != "" {
		return combination + " " + seed
	}
	return seed
}

// Combination returns the display name without the seed. It is empty if every parameter has its default.
func (c Cell) Combination() string {
	var words []string
	for _, word := range []string{c.System, c.Bug, c.Workload, c.Faults, c.Runtime} {
		if word != "" {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

var unsafeInFileName = regexp.MustCompile(`[^A-Za-z0-9.-]+`)

// id returns the base name of the files that hold the results for this combination of test parameters. The name
// ends in a hash, so that "a/b" and "a:b" stay distinct although both become "a-b".
//
// When an interrupted set of runs is resumed, the saved results are found by this name. So the name must stay
// the same across versions.
func (c Cell) id() string {
	sum := sha256.Sum256([]byte(strings.Join([]string{c.System, c.Bug, c.Workload, c.Faults, c.Runtime}, "\x00")))
	text := unsafeInFileName.ReplaceAllString(c.String(), "-")
	return fmt.Sprintf("%s-%x", text[:min(len(text), 100)], sum[:4])
}
