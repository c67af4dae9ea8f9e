package description

import (
	"cmp"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file handles the faults section, in which a description defines its own faults as commands. It expands and
// validates the commands, but does not run them.

// Fault is a user-defined fault, with the commands that inject and heal it. The commands run on this machine,
// once for each target node.
//
// Users write these YAML keys in their descriptions, so the keys must not change.
type Fault struct {
	Inject  []Text  `yaml:"inject" doc:"a program and its arguments, as templates; no shell reads them" must:"yes"`
	Heal    []Text  `yaml:"heal" doc:"the command that undoes it; if absent, the fault is over when inject ends"`
	Confirm []Text  `yaml:"confirm" doc:"a command that exits with 0 while the fault is in force, and with 1 while it is not"`
	Shows   Pattern `yaml:"shows" doc:"a regular expression that the output of confirm matches only while the fault is in force; confirm then always exits with 0"`
	Effect  Scalar  `yaml:"effect" doc:"silence: the targets answer nothing until they are healed. crash: the same, and their processes end. other (the default): they may keep working" words:"silence crash other"`
	Targets Scalar  `yaml:"targets" doc:"its targets unless a schedule names others, such as leader or all; if absent, the leader, one node or a minority"`
}

// faultName matches the names that need no quotes in a schedule or in --nemesis.
var faultName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,30}$`)

// CommandData is the template data for a command that acts on one node, such as a fault's inject command. Users
// see the name of this type in template errors.
type CommandData struct {
	ID     string
	Number int // position among all nodes, from 1
	Others []string
	Folder string

	ports cluster.Ports
}

// Addr returns the host:port at which this machine reaches the node's named port.
func (t CommandData) Addr(port string) (string, error) { return launchData{}.address(t.ports, port) }

// Host is like [CommandData.Addr], but returns only the host.
func (t CommandData) Host(port string) (string, error) {
	host, _, err := launchData{}.split(t.ports, port)
	return host, err
}

// Port is like [CommandData.Addr], but returns only the port number. For example, Port("client") may give "2379".
func (t CommandData) Port(port string) (string, error) {
	_, number, err := launchData{}.split(t.ports, port)
	return number, err
}

// sampleTarget returns a made-up node on which to try out command templates. The node has an address for every
// port name in the YAML file, so that any valid template can be filled in.
func (d *Description) sampleTarget(number int) CommandData {
	t := CommandData{ID: fmt.Sprint("n", number), Number: number, Others: []string{"a", "b"}, Folder: d.folder}
	t.ports = cluster.Ports{}
	ports := d.Ports.Names()
	for _, role := range d.Roles {
		ports = append(ports, role.Value.Ports.Names()...)
	}
	for _, port := range ports {
		t.ports[port] = net.JoinHostPort(t.ID, fmt.Sprint(number))
	}
	return t
}

// CommandData returns the template data for node n, which is one of nodes, and which this machine reaches at ports.
func (d *Description) CommandData(n history.NodeID, nodes []history.NodeID, ports cluster.Ports) CommandData {
	return CommandData{string(n), slices.Index(nodes, n) + 1, nodeNames(nodes, n), d.folder, ports}
}

// FillCommand expands the templates of a command, and resolves the path of its program. It returns nil for an empty
// command.
func (d *Description) FillCommand(command []Text, t CommandData) ([]string, error) {
	words, err := fillAll(command, t)
	if err != nil || len(words) == 0 {
		return nil, err
	}
	if words[0] == "" {
		return nil, command[0].errorf("the command has no program")
	}
	words[0] = d.Executable(words[0])
	return words, nil
}

// FaultCommands expands the commands of f for the node t.
func (d *Description) FaultCommands(f Fault, t CommandData) (c cluster.FaultCommands, err error) {
	c.Dir = d.folder
	c.AwaitsStart = f.Effect.text == string(nemesis.Crashes) && d.ForNode(history.NodeID(t.ID)).RepeatsSteps()
	if f.Shows.Regexp != nil {
		c.Shows = f.Shows.String()
	}
	var errs [3]error
	c.Inject, errs[0] = d.FillCommand(f.Inject, t)
	c.Heal, errs[1] = d.FillCommand(f.Heal, t)
	c.Confirm, errs[2] = d.FillCommand(f.Confirm, t)
	return c, cmp.Or(errs[:]...)
}

// FaultOffers says which of the description's faults are available. A fault is available only if the programs of
// all its commands are installed. Otherwise a run might inject the fault and then be unable to heal it.
func (d *Description) FaultOffers() cluster.Offers {
	offers := cluster.Offers{}
	for _, f := range d.Faults {
		offers[cluster.CanRun(f.Name.text)] = d.checkInstalled(f.Value.Inject, f.Value.Heal, f.Value.Confirm)
	}
	return offers
}

// checkInstalled returns an error if any of the commands needs a program that is not installed. It cannot
// check a command whose program name differs from node to node, and skips such a command.
func (d *Description) checkInstalled(commands ...[]Text) error {
	for _, command := range commands {
		first, _ := d.FillCommand(command, d.sampleTarget(1)) // validate has reported any error
		second, _ := d.FillCommand(command, d.sampleTarget(2))
		if len(first) == 0 || len(second) == 0 || first[0] != second[0] {
			continue
		}
		if _, err := exec.LookPath(first[0]); err != nil {
			return fmt.Errorf("%s names the program %s, which cannot be run on this machine",
				command[0].Where(), first[0])
		}
	}
	return nil
}

// FaultDefinitions returns the kinds of fault that the description defines.
func (d *Description) FaultDefinitions() []nemesis.Definition {
	var all []nemesis.Definition
	for _, e := range d.Faults {
		f := e.Value
		definition := nemesis.Definition{
			Name: e.Name.text, Effect: nemesis.Effect(f.Effect.text), Targets: nemesis.Spec(f.Targets.text),
			Momentary: len(f.Heal) == 0, Confirmed: len(f.Confirm) > 0,
		}
		first, _ := fillAll(f.Inject, d.sampleTarget(1)) // validate has reported any error
		second, _ := fillAll(f.Inject, d.sampleTarget(2))
		if slices.Equal(first, second) { // the command is the same for every node, so it may affect them all
			definition.Targets = cmp.Or(definition.Targets, nemesis.All)
		}
		all = append(all, definition)
	}
	return all
}

func (d *Description) checkFaults() error {
	for _, f := range d.Faults {
		if err := d.checkFault(f.Name, f.Value); err != nil {
			return err
		}
	}
	return nil
}

func (d *Description) checkFault(name Scalar, f Fault) error {
	if err := cmp.Or(checkFaultName(name), checkTargets(f.Targets)); err != nil {
		return err
	}
	crashMayLoseData := d.Promise.Crash.text != "" && d.Promise.Crash.text != "keeps-all"
	switch {
	case len(f.Inject) == 0:
		return name.errorf("fault %s: inject is missing: give a program and its arguments", name)
	case f.Shows.Regexp != nil && len(f.Confirm) == 0:
		return f.Shows.errorf("shows is about the output of confirm: add that command")
	case f.Effect.text == string(nemesis.Silences) && len(f.Heal) == 0:
		return f.Effect.errorf("a silence lasts until it is healed: add heal")
	case f.Effect.text == "" && crashMayLoseData:
		return name.errorf("fault %s: a crash may take data from this store (%s), so the verdict depends on whether "+
			"this fault is one: add effect: crash, silence or other", name, d.Promise.Crash)
	}
	_, err := d.FaultCommands(f, d.sampleTarget(1))
	return err
}

func checkFaultName(name Scalar) error {
	switch {
	case !faultName.MatchString(name.text):
		return name.errorf("%q is not a valid fault name: use lowercase letters, digits and hyphens", name)
	case slices.Contains([]string{"none", "null", "true", "false", history.CutOffForGood}, name.text):
		return name.errorf("%q means something else in a run: give the fault another name", name)
	}
	return nil
}

// checkTargets validates the default targets of a fault, which may be absent.
func checkTargets(targets Scalar) error {
	if targets.text == "" {
		return nil
	}
	if err := (nemesis.Targets{Spec: nemesis.Spec(targets.text)}).Check(); err != nil {
		return targets.errorf("targets %q are unknown; choose one of %s", targets, JoinNames(nemesis.AnySpec))
	}
	if strings.HasPrefix(targets.text, "step-") {
		return targets.errorf("only a schedule has steps; choose one of %s", JoinNames(nemesis.AnySpec))
	}
	return nil
}
