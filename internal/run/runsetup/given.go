package runsetup

import (
	"cmp"
	"os/exec"
	"slices"

	"senkei/harness/record"
	"senkei/harness/systems/declared"
	"senkei/history"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// findSystem returns the store that o.Given or o.System stands for.
func (o *Options) findSystem() (systems.System, error) {
	if o.Given == nil {
		return systems.Find(o.System, o.Set...)
	}
	origin := declared.OriginOf(o.Given)
	simulated := o.Runtime == record.MachineSim || o.Runtime == record.GoSim
	if origin.Source == "" && (simulated || len(o.Set) > 0) {
		return systems.System{}, usage.Errorf("%s was not read from a description's file, "+
			"which a simulation and --set need", o.Given.Name())
	}
	o.System = cmp.Or(origin.Source, o.Given.Name())
	if origin.Description == nil {
		return systems.FromGo(o.Given), nil
	}

	// Turn the origin into settings, so that the senkei command can repeat the run.
	if !simulated { // a simulation builds its own executables
		o.Binaries = append(binaryArgs(origin), o.Binaries...)
	}
	if w, err := usage.FindWorkload(o.Workload); err == nil && w.Object == history.OnStore {
		o.Isolation = cmp.Or(o.Isolation, origin.Options.Isolation)
	}
	changesVars := len(o.Set) > 0
	o.Set = slices.Concat(origin.Set, o.Set)
	if changesVars {
		reread, err := systems.Find(o.System, o.Set...)
		if err != nil {
			return reread, err
		}
		origin.Description = reread.Description
	}
	return systems.FromDescription(origin.Description, origin.Options), nil
}

// binaryArgs returns the executables of origin as values of --binary.
func binaryArgs(origin declared.Origin) []string {
	var args []string
	for _, process := range origin.Description.Programs() {
		path := origin.Options.Binaries[process]
		if path == "" {
			continue
		}
		if found, err := exec.LookPath(path); err == nil {
			path = found // --binary does not search PATH
		}
		args = append(args, process+"="+path)
	}
	return args
}
