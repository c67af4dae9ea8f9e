package declared

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file declares the programs on the clients' side, and builds the command that starts one. The command tells the
// program the addresses of all nodes, through templates and through its environment.

// Program describes a client program: a user's executable that talks to the store on Senkei's behalf. Each
// client gets an instance of its own. See program.go.
//
// Without Objects, it also describes a workload program. See workload_program.go.
type Program struct {
	Run     []Text          `yaml:"run" doc:"the program and its arguments; it runs in the folder of this file"`
	Package Word            `yaml:"package" doc:"a Go main package, in place of run; Senkei builds it, also for a simulation"`
	Tags    []Word          `yaml:"tags" doc:"the build tags of the package"`
	Args    []Text          `yaml:"args" doc:"the arguments of the package"`
	Env     Ordered[Text]   `yaml:"env" doc:"its environment besides"`
	Objects Ordered[[]Word] `yaml:"objects" doc:"the functions that a client program supports, by kind of object"`
}

// ClientProgram is the name under which [Description.Packages] lists the package of a client program, and under which
// [Options.Binaries] must hold its executable.
const ClientProgram = "client-program"

// HasProgramPackage reports whether d has a client program that Senkei builds from a Go package.
func (d *Description) HasProgramPackage() bool {
	return d.Program != nil && d.Program.Package.text != ""
}

// IsClientSide reports whether a name in [Description.Packages] is that of a program that runs beside Senkei, and not on
// the nodes.
func IsClientSide(process string) bool { return process == ClientProgram || process == WorkloadProgram }

// userProgram is the client program or the workload program of a description.
type userProgram struct {
	*Program
	field   string // its key in the description
	noun    string
	process string // see [ClientProgram]
}

func (d *Description) clientProgram() userProgram {
	return userProgram{d.Program, "program", "client program", ClientProgram}
}

func (d *Description) workloadProgram() userProgram {
	return userProgram{d.Workload, "workload", "workload program", WorkloadProgram}
}

// userPrograms returns those of the two programs that d has.
func (d *Description) userPrograms() []userProgram {
	both := []userProgram{d.clientProgram(), d.workloadProgram()}
	return slices.DeleteFunc(both, func(p userProgram) bool { return p.Program == nil })
}

// isBuilt reports whether Senkei builds the program from a Go package.
func (p userProgram) isBuilt() bool { return p.Package.text != "" }

// asProcess returns the fields that the program has in common with the process of a node, for building it.
func (p userProgram) asProcess() Entry[Process] {
	name := p.Package
	name.text = p.process
	return Entry[Process]{Name: name, Value: Process{Package: p.Package, Tags: p.Tags}}
}

// checkProgramCommand validates the fields that say how a program starts.
func (d *Description) checkProgramCommand(p userProgram) error {
	switch {
	case len(p.Run) > 0 && p.isBuilt():
		return p.Package.errorf("the %s starts from run or from package, not from both: "+
			"omit run, and write its arguments under args", p.noun)
	case len(p.Run) == 0 && !p.isBuilt():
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
		if process.Name.text == p.process && p.isBuilt() {
			return process.Name.errorf("%s is the name of the %s: rename the process", process.Name, p.noun)
		}
	}
	built := p.asProcess()
	return built.Value.checkTags()
}

// programNode is an element of SENKEI_NODES. Users' programs depend on the names of the JSON fields.
type programNode struct {
	Name  history.NodeID `json:"name"`
	Role  string         `json:"role"`
	Ports cluster.Ports  `json:"ports"`
}

// programCommand returns the command that starts a new instance of a program, whose own node is "at".
func (s *System) programCommand(p userProgram, at cluster.Node) (ProgramCommand, error) {
	d := s.d
	nodes := s.programNodes(at)

	e := cluster.Endpoint{ID: at.ID, Peers: map[history.NodeID]cluster.Ports{}}
	for _, n := range nodes {
		e.Peers[n.Name] = n.Ports
		if d.forNode(at.ID).includes(n.Name) {
			e.Nodes = append(e.Nodes, n.Name)
		}
	}
	scope := standing{e: e, folder: d.folder, roles: d.clusterRoles()}

	words, err := fillAll(slices.Concat(p.Run, p.Args), scope)
	if err != nil {
		return ProgramCommand{}, err
	}
	env, err := fillEnv(p.Env, scope)
	if err != nil {
		return ProgramCommand{}, err
	}
	listed, err := json.Marshal(nodes)
	if err != nil {
		return ProgramCommand{}, err
	}
	env = append(env,
		"SENKEI_NODES="+string(listed),
		"SENKEI_NODE="+string(at.ID),
		fmt.Sprint("SENKEI_CLIENT=", s.clientIDs.next()),
	)

	if !p.isBuilt() {
		return ProgramCommand{Path: d.executable(words[0]), Args: words[1:], Env: env, Dir: d.folder}, nil
	}
	path := s.o.Binaries[p.process]
	if path == "" {
		return ProgramCommand{}, fmt.Errorf("its package %s has not been built", p.Package)
	}
	return ProgramCommand{Path: path, Args: words, Env: env, Dir: d.folder}, nil
}

// programNodes returns all nodes in their order, with the addresses at which clients reach them.
func (s *System) programNodes(own cluster.Node) []programNode {
	s.mu.Lock()
	defer s.mu.Unlock()

	// A program that answers "ready" may start before some nodes have been asked anything. Only the addresses that
	// their peers got are known then.
	launched := s.launched[own.ID]
	ports := map[history.NodeID]cluster.Ports{}
	maps.Copy(ports, launched.Peers)
	maps.Copy(ports, launched.Direct)
	for id, n := range s.nodes {
		ports[id] = n.Ports
	}
	ports[own.ID] = own.Ports

	// Libraries often know a node by its position, so the order is that of the nodes' own templates.
	order := s.d.clusterRoles().Nodes()
	if len(order) == 0 {
		order = launched.Nodes
	}
	if len(order) == 0 {
		order = slices.Sorted(maps.Keys(ports))
	}

	nodes := make([]programNode, len(order))
	for i, id := range order {
		nodes[i] = programNode{Name: id, Role: s.d.forNode(id).role, Ports: ports[id]}
	}
	return nodes
}
