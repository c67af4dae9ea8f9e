package usage

import (
	"cmp"
	"slices"

	"senkei/internal/base/textfmt"
	"senkei/workloads"
)

// CheckRange returns a usage error for flag unless least <= value <= most.
func CheckRange[T cmp.Ordered](flag string, value, least, most T) error {
	if value >= least && value <= most {
		return nil
	}
	return Errorf("%s %v: choose %v to %v", flag, value, least, most)
}

// FindNamed returns the element of "all" whose name equals wanted, the value that the user gave for a flag.
// If there is none, it returns a usage error that names the flag and lists the valid values.
func FindNamed[T any](flag, wanted string, all []T, name func(T) string) (found T, err error) {
	i := slices.IndexFunc(all, func(v T) bool { return name(v) == wanted })
	if i < 0 {
		return found, Errorf("--%s %q: choose one of %s", flag, wanted, textfmt.JoinNames(all, name))
	}
	return all[i], nil
}

// FindWorkload returns the workload that a value of --workload names.
func FindWorkload(name string) (workloads.Workload, error) {
	all := append(workloads.All(), workloads.Program())
	return FindNamed("workload", name, all, func(w workloads.Workload) string { return w.Name })
}
