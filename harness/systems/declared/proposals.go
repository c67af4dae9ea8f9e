package declared

import (
	"fmt"
	"strings"

	"senkei/harness/cluster/traits"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file words the rules with which a user can settle a run whose facts have two readings.

var _ traits.RuleProposer = (*System)(nil)

// ProposeNotLeader implements [traits.RuleProposer].
func (s *System) ProposeNotLeader(n history.NodeID) string {
	latest, hasAnswered := s.refusals.Load(n)
	switch {
	case hasAnswered:
		return fmt.Sprintf("put {%s, is: %s} first among the rules for its answer, such as clients.answers",
			strings.Join(s.d.ConditionsOnRefusal(latest.(protocol.Response)), ", "), description.NotLeader)
	case s.d.Program != nil:
		return fmt.Sprintf(`make the client program answer {"is": %q} for it`, description.NotLeader)
	case s.d.Leader != nil:
		return "add `clients: {of: leader}`"
	default:
		return ""
	}
}

// ProposeAbsent implements [traits.RuleProposer].
func (s *System) ProposeAbsent(tombstone history.Value) string { return s.d.ProposeAbsent(tombstone) }
