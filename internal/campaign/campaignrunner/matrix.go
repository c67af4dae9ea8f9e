package campaignrunner

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"senkei/internal/campaign/fingerprint"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis/scenes"
	"senkei/nemesis/schedulefile"
	"senkei/node/bugs"
)

// ReadMatrix reads the matrix file, if one is given, and overrides its fields with those that are set in given. It
// replaces the credentials in the arguments by references.
func ReadMatrix(given matrix.Matrix, file ...string) (matrix.Matrix, error) {
	m := matrix.Matrix{Name: "matrix"}
	if len(file) > 0 {
		var err error
		m, err = usage.ReadFile(file[0], "a matrix in YAML", matrix.Read)
		if err != nil {
			return m, err
		}
		m.Name = cmp.Or(m.Name, strings.TrimSuffix(filepath.Base(file[0]), filepath.Ext(file[0])))
	}
	override(&m, given)

	if slices.Equal(m.Bugs, []string{"all"}) {
		all, err := bugs.All()
		if err != nil {
			return m, err
		}
		m.Bugs = nil
		for _, bug := range all {
			m.Bugs = append(m.Bugs, bug.Name)
		}
	}

	if err := cmp.Or(m.Validate(), exportCredentials(m)); err != nil {
		return m, usage.Wrap(err)
	}
	return m, nil
}

// override sets the fields of m that are set in given. A list is replaced as a whole.
func override(m *matrix.Matrix, given matrix.Matrix) {
	m.Name = cmp.Or(given.Name, m.Name)
	m.Seeds = cmp.Or(given.Seeds, m.Seeds)
	m.Time = cmp.Or(given.Time, m.Time)

	replace := func(list *[]string, with []string) {
		if len(with) > 0 {
			*list = with
		}
	}
	replace(&m.Systems, given.Systems)
	replace(&m.Bugs, given.Bugs)
	replace(&m.Workloads, given.Workloads)
	replace(&m.Faults, given.Faults)
	replace(&m.Runtimes, given.Runtimes)
	replace(&m.Arguments, given.Arguments)
}

// MatrixOptions returns the options for running m. It returns an error if m names an unknown system,
// workload, runtime, bug or fault.
//
// It checks each name on its own. An unsupported combination, such as a fault that the runtime cannot inject,
// is reported only when the matrix reaches that combination.
func MatrixOptions(m matrix.Matrix) (matrix.Options, error) {
	var errs []error
	var tested []systems.System
	for _, name := range m.Systems {
		system, err := systems.Find(name)
		errs = append(errs, err)
		tested = append(tested, system)
	}
	for _, name := range m.Workloads {
		_, err := usage.FindWorkload(name)
		errs = append(errs, err)
	}
	for _, name := range m.Runtimes {
		_, err := usage.FindNamed("runtime", name, runtimes.Names(), func(name string) string { return name })
		errs = append(errs, err)
	}
	for _, name := range m.Bugs {
		errs = append(errs, binaries.CheckBug(name))
	}
	kinds := systems.FaultKinds(tested...)
	for _, names := range m.Faults {
		if _, err := scenes.FindMix(nil, names); err == nil || names == "none" {
			continue
		}
		if _, err := schedulefile.KindNames(kinds, strings.Split(names, ",")); err != nil {
			errs = append(errs, usage.Errorf("faults %q: %w", names, err))
		}
	}
	return matrix.Options{
		Inputs: fingerprint.OfCell,
		Execute: func(ctx context.Context, args []string, store string) matrix.Outcome {
			return Execute(ctx, append([]string{"run", "--json", "--discard", "--results=" + store}, args...))
		},
	}, cmp.Or(errs...)
}
