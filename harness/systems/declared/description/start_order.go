package description

import (
	"slices"
	"strings"

	"senkei/history"
)

// This file orders the first start of the nodes, by the description's "start" and its roles' "after".

// StartOrder divides the nodes into stages. A stage is started once the nodes of the one before it are ready. The order
// that "start" gives holds within each role, and a role begins after the last stage of the roles that it needs.
func (d *Description) StartOrder(nodes []history.NodeID) [][]history.NodeID {
	var stages [][]history.NodeID
	started := map[string]int{} // by role
	for _, n := range nodes {
		role := d.RoleOf(n)
		stage := d.firstStage(role) + d.stageWithinRole(started[role])
		started[role]++

		for stage >= len(stages) {
			stages = append(stages, nil)
		}
		stages[stage] = append(stages[stage], n)
	}
	return stages
}

// stageWithinRole returns how many stages after the first node of a role its node at the given position starts.
func (d *Description) stageWithinRole(position int) int {
	switch d.Start.text {
	case "first":
		return min(position, 1)
	case "in-turn":
		return position
	default:
		return 0
	}
}

// firstStage returns the stage in which the first node of the named role starts.
func (d *Description) firstStage(name string) int {
	role, _ := d.Roles.Get(name)
	stage := 0
	for _, after := range role.After {
		needed, _ := d.Roles.Get(after.text)
		last := d.firstStage(after.text) + d.stageWithinRole(needed.Count-1)
		stage = max(stage, last+1)
	}
	return stage
}

// StartsAfter reports whether the role "later" waits for the role "earlier", directly or through others. It also works
// if the roles wait in a circle.
func (d *Description) StartsAfter(later, earlier string) bool {
	reached := []string{later}
	for i := 0; i < len(reached); i++ {
		role, _ := d.Roles.Get(reached[i])
		for _, after := range role.After {
			if after.text == earlier {
				return true
			}
			if !slices.Contains(reached, after.text) {
				reached = append(reached, after.text)
			}
		}
	}
	return false
}

// checkRoleOrder validates the field "after" of each role.
func (d *Description) checkRoleOrder() error {
	for _, role := range d.Roles {
		for _, after := range role.Value.After {
			needed, ok := d.Roles.Get(after.text)
			switch {
			case !ok:
				return after.errorf("unknown role %q; choose one of %s", after, strings.Join(d.Roles.Names(), ", "))
			case after.text == role.Name.text:
				return after.errorf("the role %s cannot start after itself: to order its nodes, write start: in-turn", after)
			case d.StartsAfter(after.text, role.Name.text):
				return after.errorf("the roles %s and %s would wait for each other: omit one after", role.Name, after)
			case len(needed.Ready) == 0:
				return after.errorf("nothing tells when the role %s is ready: give it a line such as ready: [{tcp: %s}]",
					after, needed.Ports[0].Name)
			}
		}
	}
	return nil
}
