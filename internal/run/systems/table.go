// Package systems holds the table of the stores that the senkei command can test, and finds the store that --system
// names. A store is either the reference node, which is Senkei's own, or a store with a YAML description.
//
// Most new stores need no change here. Users pass the path of a description, and package declared holds the built-in
// descriptions.
package systems

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/known"
	"senkei/harness/systems/node"
	"senkei/internal/run/usage"
)

// Reference is the value of --system that selects Senkei's own Raft-based store, known as the reference node.
const Reference = "node"

// virtual is record.GoSim, which this package may not import.
const virtual = "virtual"

// All returns the built-in systems, starting with the reference node.
func All() []System {
	all := []System{referenceSystem()}
	for _, d := range description.Known() {
		all = append(all, FromDescription(d, declared.Options{}))
	}
	return all
}

// Names returns the names of the built-in systems, in the order of [All]. Every command calls it at startup, so it
// avoids parsing their descriptions.
func Names() []string { return append([]string{Reference}, known.Names()...) }

// Choices describes the values of --system, for help texts and error messages.
func Choices() string { return strings.Join(Names(), ", ") + ", or a YAML file that describes one" }

func referenceSystem() System {
	return System{
		Name: Reference, Summary: "Senkei's own replicated store, with any of its built-in bugs; linearizable",
		isReference: true,
		build: func(_ Executables, o Options) cluster.System {
			return node.System{Path: o.NodeBinary, Args: o.NodeArgs, CompareReplicas: true}
		},
	}
}

// FromGo returns the system that sys implements.
func FromGo(sys cluster.System) System {
	return System{Name: sys.Name(), build: func(Executables, Options) cluster.System { return sys }}
}

// FromDescription returns the system that a YAML description defines. Of base, it keeps the callbacks, the log file
// and OldData.
//
// The store normally runs from its container images. With the "local" runtime or with --pack, it runs from
// binaries that are installed on this machine.
func FromDescription(d *declared.Description, base declared.Options) System {
	return System{
		Name: d.System.String(), Summary: d.About.String() + "; " + d.Promised(), Description: d,
		build: func(e Executables, o Options) cluster.System {
			return declared.New(d, declaredOptions(e, o, base))
		},
	}
}

// declaredOptions returns the options of a described store for a run or a trial. For base, see [FromDescription].
func declaredOptions(e Executables, o Options, base declared.Options) declared.Options {
	if base.Waits != nil {
		o.Progress = base.Waits
	}
	return declared.Options{
		Binaries: e.Programs, Versions: e.Versions, Processes: o.Runtime == "local" || e.Pack, Isolation: o.Isolation,
		OldData: o.oldData || base.OldData, Said: cmp.Or(base.Said, o.ClientLog), Waits: o.Progress,
		Trace: base.Trace, KeepPollConnections: o.Runtime == virtual, StartProgram: o.StartProgram,
	}
}

// Find returns the store that --system names. name is either the name of a built-in store or the path
// of a YAML description. set holds the NAME=VALUE pairs of --set, which override the description's
// variables.
func Find(name string, set ...string) (System, error) {
	vars, err := parseVars(set)
	if err != nil {
		return System{}, err
	}
	read := description.ReadKnown
	switch {
	case IsDescriptionFile(name):
		read = description.ReadFile
	case name == Reference && len(set) > 0:
		return System{}, usage.Errorf("--set: the reference store has no vars; give it flags with --node-arg")
	case name == Reference:
		return referenceSystem(), nil
	case !slices.Contains(known.Names(), name):
		return System{}, usage.Errorf("unknown system %q; choose one of %s", name, Choices())
	}
	d, err := read(name, vars)
	if err != nil {
		return System{}, usage.Wrap(err)
	}
	return FromDescription(d, declared.Options{}), nil
}

// parseVars parses the NAME=VALUE pairs of --set. If a name is repeated, its last value wins.
func parseVars(set []string) (map[string]string, error) {
	vars := map[string]string{}
	for _, one := range set {
		name, value, ok := strings.Cut(one, "=")
		if !ok || name == "" {
			return nil, usage.Errorf("--set takes a name and a value, such as --set port=5433") // one may be a password
		}
		vars[name] = value
	}
	return vars, nil
}

// IsDescriptionFile reports whether name, a value of --system, is the path of a description rather than a
// built-in name.
func IsDescriptionFile(name string) bool {
	return strings.ContainsAny(name, "/"+string(filepath.Separator)) ||
		slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(name))
}
