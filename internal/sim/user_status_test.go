package sim

import (
	"testing"
	"time"

	"senkei/machine"
)

func TestAnImpossibleStatusIsAFinding(t *testing.T) {
	for says, status := range map[string]*machine.Status{
		`no "members"`:       {Members: []string{}},
		"is not a node":      {Members: []string{"n9"}},
		"no log has reached": {First: 1 << 40, Log: []machine.Entry{{Term: 1}}},
	} {
		f := startUserNodes(t, func(machine.Start) machine.Node {
			return &singleValueNode{wrong: func(machine.Event) machine.Answer { return machine.Answer{Status: status} }}
		})
		f.advance(time.Second)
		f.NotNil(f.Broken(), says)
		f.Contains(f.Broken().Text, says)
	}
}
