package runsetup

import (
	"cmp"
	"context"
	"path"

	"senkei/harness/cluster/compose/composefile"
	"senkei/harness/cluster/compose/services"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// This file lets the services of a Docker Compose file serve as the nodes of a run. The store's description still
// says how clients talk to those nodes.

// composeChoice merges the compose options with the compose section of the system's description. The options take
// precedence.
func (o *Options) composeChoice(sys systems.System) (files []string, choice services.Choice) {
	files = o.Compose
	choice = services.Choice{Nodes: o.ComposeNodes, Port: o.ComposePort, Data: o.ComposeData}
	if sys.Description == nil || sys.Description.Compose == nil {
		return files, choice
	}
	section := sys.Description.Compose
	if len(files) == 0 {
		files = []string{sys.Description.ComposeFile()}
	}
	if len(choice.Nodes) == 0 {
		for _, name := range section.Nodes {
			choice.Nodes = append(choice.Nodes, name.String())
		}
	}
	choice.Port = cmp.Or(choice.Port, section.Port)
	choice.Data = cmp.Or(choice.Data, section.Data.String())
	return files, choice
}

// loadCompose loads the compose files, decides which of their services are nodes, and sets o.Runtime to Docker. It
// returns a nil layout if the run has no compose file.
func (o *Options) loadCompose(ctx context.Context, sys systems.System) (*services.Layout, error) {
	files, choice := o.composeChoice(sys)
	if len(files) == 0 {
		if len(choice.Nodes) > 0 || choice.Port != 0 || choice.Data != "" {
			return nil, usage.Errorf("--compose-nodes, --compose-port and --compose-data need --compose FILE")
		}
		return nil, nil
	}
	if err := o.checkCompose(sys, choice); err != nil {
		return nil, err
	}
	project, err := composefile.Load(ctx, composefile.Options{Paths: files, Allow: o.ComposeAllow})
	if err != nil {
		return nil, usage.Wrap(err)
	}
	layout, err := services.NewLayout(project, sys.Unconfigured("docker"), choice)
	if err != nil {
		return nil, usage.Errorf("%s: %w", files[0], err)
	}
	o.Runtime = "docker"
	return layout, nil
}

// checkCompose returns a usage error if the system or a setting cannot be used with a compose file.
func (o *Options) checkCompose(sys systems.System, choice services.Choice) error {
	switch {
	case sys.Description == nil:
		return usage.Errorf("a compose file does not say how clients talk to the store; name a known store or a " +
			"description with --system (senkei systems lists the former, senkei system new writes the latter)")
	case len(sys.Description.RunningNodes()) > 0 || len(sys.Description.Roles) > 0:
		return usage.Errorf("the compose file provides the nodes; omit endpoints and roles from %s", o.System)
	case len(o.Binaries) > 0 || len(o.Upgrades) > 0 || o.Pack:
		return usage.Errorf("the compose file says what runs; omit --binary, --upgrade and --pack")
	case cmp.Or(o.Runtime, runtimes.Auto) != runtimes.Auto && o.Runtime != "docker":
		return usage.Errorf("--runtime %s: a compose file needs Docker; omit --runtime", cmdline.RuntimeName(o.Runtime))
	case choice.Data != "" && !path.IsAbs(choice.Data):
		return usage.Errorf("--compose-data %s: write the whole path inside the container", choice.Data)
	}
	return usage.CheckRange("--compose-port", choice.Port, 0, 65535)
}
