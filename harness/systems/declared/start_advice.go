package declared

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/history"
)

// This file finds the remedy for a node that exits while its cluster first starts. It goes by the end of the node's log.

var (
	// bindFailure matches a line that quotes EADDRINUSE or EADDRNOTAVAIL, as Linux and macOS word them.
	bindFailure = regexp.MustCompile(`(?im)^.*(address already in use|can(not|'t) assign requested address).*$`)
	// cgoStub matches the complaint of a library that builds without cgo, but does not work then.
	cgoStub = regexp.MustCompile(`CGO_ENABLED=0|(?i:requires cgo)`)
)

// AdviseOnExit returns a remedy for the exit of node n during the first start, or "" if it knows none. log is the end of
// the node's log.
func (s *System) AdviseOnExit(n history.NodeID, log string) string {
	s.mu.Lock()
	e, isLaunched := s.launched[n]
	s.mu.Unlock()

	d := s.d.ForNode(n)
	if !isLaunched || len(d.Processes) == 0 {
		return ""
	}

	if line := bindFailure.FindString(log); line != "" {
		return d.AdviseOnBind(e, line)
	}
	hasPackage := slices.ContainsFunc(d.Processes, func(p description.Entry[description.Process]) bool {
		return p.Value.Package.String() != ""
	})
	if hasPackage && cgoStub.MatchString(log) {
		return "Senkei builds packages without cgo. Choose a variant in pure Go, with tags if the package has one. Or " +
			"build the program yourself, name it under binary, and use --runtime local or docker."
	}
	return s.adviseOnOrder(e, log)
}

// adviseOnOrder returns advice if the node at e may have exited because another role was not there yet.
func (s *System) adviseOnOrder(e cluster.Endpoint, log string) string {
	own := s.d.RoleOf(e.ID)

	var late []string
	for _, role := range s.d.Roles {
		name := role.Name.String()
		if name == own || s.d.StartsAfter(own, name) || s.d.StartsAfter(name, own) {
			continue
		}

		// A role may have become ready since the exit, so its address in the log counts too.
		wasMissed := func(n history.NodeID) bool {
			isLogged := func(port string) bool { return description.Mentions(log, e.Peers[n][port]) }
			return !s.readiness.hasBeenReady(n) || slices.ContainsFunc(role.Value.Ports.Names(), isLogged)
		}
		if slices.ContainsFunc(description.NodesOf(role), wasMissed) {
			late = append(late, name)
		}
	}

	if len(late) == 0 {
		return ""
	}
	return fmt.Sprintf("%s was started before the role %s was ready. If it needs to wait, give the role %s the line "+
		"after: [%s].", e.ID, strings.Join(late, " or "), own, strings.Join(late, ", "))
}
