package description

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/record/assertions"
)

// Program describes a client program: a user's executable that talks to the store on Senkei's behalf. Each
// client gets an instance of its own.
//
// Without Objects, it also describes a workload program. Package program runs both.
type Program struct {
	Run     []Text            `yaml:"run" doc:"the program and its arguments; it runs in the folder of this file"`
	Package Scalar            `yaml:"package" doc:"a Go main package, in place of run; Senkei builds it, also for a simulation"`
	Tags    []Scalar          `yaml:"tags" doc:"the build tags of the package"`
	Args    []Text            `yaml:"args" doc:"the arguments of the package"`
	Env     Ordered[Text]     `yaml:"env" doc:"its environment besides"`
	Objects Ordered[[]Scalar] `yaml:"objects" doc:"the functions that a client program supports, by kind of object"`
}

// ClientProgram is the name under which [Description.Packages] lists the package of a client program, and under which
// [LaunchOptions.Binaries] must hold its executable.
const ClientProgram = "client-program"

// HasProgramPackage reports whether d has a client program that Senkei builds from a Go package.
func (d *Description) HasProgramPackage() bool {
	return d.Program != nil && d.Program.Package.text != ""
}

// IsClientSide reports whether a name in [Description.Packages] is that of a program that runs beside Senkei, and not on
// the nodes.
func IsClientSide(process string) bool { return process == ClientProgram || process == WorkloadProgram }

// UserProgram is the client program or the workload program of a description.
type UserProgram struct {
	*Program
	field   string // its key in the description
	noun    string
	Process string // see [ClientProgram]
}

// ClientProgram returns the client program. Its Program is nil if d has none.
func (d *Description) ClientProgram() UserProgram {
	return UserProgram{d.Program, "program", "client program", ClientProgram}
}

// WorkloadProgram returns the workload program. Its Program is nil if d has none.
func (d *Description) WorkloadProgram() UserProgram {
	return UserProgram{d.Workload, "workload", "workload program", WorkloadProgram}
}

// userPrograms returns those of the two programs that d has.
func (d *Description) userPrograms() []UserProgram {
	both := []UserProgram{d.ClientProgram(), d.WorkloadProgram()}
	return slices.DeleteFunc(both, func(p UserProgram) bool { return p.Program == nil })
}

// IsBuilt reports whether Senkei builds the program from a Go package.
func (p UserProgram) IsBuilt() bool { return p.Package.text != "" }

// asProcess returns the fields that the program has in common with the process of a node, for building it.
func (p UserProgram) asProcess() Entry[Process] {
	name := p.Package
	name.text = p.Process
	return Entry[Process]{Name: name, Value: Process{Package: p.Package, Tags: p.Tags}}
}

// FillProgram expands the templates of a program whose own node is at e. It returns the words of its command line, and
// its environment as NAME=value.
func (d *Description) FillProgram(p UserProgram, e cluster.Endpoint) (words, env []string, err error) {
	scope := launchData{e: e, folder: d.folder, roles: d.ClusterRoles()}
	words, err = fillAll(slices.Concat(p.Run, p.Args), scope)
	if err != nil {
		return nil, nil, err
	}
	env, err = fillEnv(p.Env, scope)
	return words, env, err
}

// checkProgramCommand validates the fields that say how a program starts.
func (d *Description) checkProgramCommand(p UserProgram) error {
	switch {
	case len(p.Run) > 0 && p.IsBuilt():
		return p.Package.errorf("the %s starts from run or from package, not from both: "+
			"omit run, and write its arguments under args", p.noun)
	case len(p.Run) == 0 && !p.IsBuilt():
		place := d.System
		if len(p.Objects) > 0 {
			place = p.Objects[0].Name
		}
		return place.errorf("%s: say how to start it, with run, or with package for a Go program", p.field)
	case len(p.Run) > 0 && p.Run[0].text == "":
		return p.Run[0].errorf("run: the program has no name")
	case len(p.Run) > 0 && len(p.Args) > 0:
		return p.Args[0].errorf("args apply only to a package: write the arguments under run, after the program")
	}

	for _, process := range d.allProcesses() {
		if process.Name.text == p.Process && p.IsBuilt() {
			return process.Name.errorf("%s is the name of the %s: rename the process", process.Name, p.noun)
		}
	}
	built := p.asProcess()
	return built.Value.checkTags()
}

// WorkloadProgram is like [ClientProgram], for the package of a workload program.
const WorkloadProgram = "workload-program"

// HasObjects reports whether Senkei's own clients can do anything. If not, d has a workload program.
func (d *Description) HasObjects() bool {
	return len(d.Objects) > 0 || d.Program != nil && len(d.Program.Objects) > 0
}

func (d *Description) checkWorkload() error {
	if d.Workload == nil {
		return nil
	}
	if len(d.Workload.Objects) > 0 {
		return d.Workload.Objects[0].Name.errorf("a workload program chooses its own requests: omit its objects. " +
			"A program that performs Senkei's operations belongs under program")
	}
	if file, isSet := d.Workload.Env.Get(assertions.OutputVariable); isSet {
		return file.errorf("Senkei sets %s itself, to read the program's assertions: omit it", assertions.OutputVariable)
	}
	return d.checkProgramCommand(d.WorkloadProgram())
}
