package systems

import (
	_ "embed"

	"senkei/harness/cluster/compose/services"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/internal/run/usage"
)

//go:embed redis-sentinels-apart.yaml
var sentinelsApart []byte

// OnLayout returns s with the services of a compose file as its nodes. The layout may be nil. name and set are the
// arguments with which [Find] returned s.
//
// The known store redis-sentinel has a Sentinel on each node. If the Sentinels are services of their own, the result
// has a description that allows for that.
func (s System) OnLayout(layout *services.Layout, name string, set []string) (System, error) {
	if layout != nil && name == "redis-sentinel" && len(layout.Project.Sentinels()) > 0 {
		vars, err := parseVars(set)
		if err != nil {
			return s, err
		}
		d, err := description.Read(sentinelsApart, name, ".", vars)
		if err != nil {
			return s, usage.Wrap(err)
		}
		s = FromDescription(d, declared.Options{})
	}

	s.Layout = layout
	if layout != nil {
		s.Description.AddSecrets(layout.Project.Settings())
	}
	return s, nil
}
