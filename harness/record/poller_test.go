package record

import (
	"senkei/harness/cluster"
	"senkei/harness/verdict/expect"
	"senkei/history"
)

// answer returns the status of a node in a system without terms.
func answer(n, leader history.NodeID) expect.Observation {
	return expect.Observation{Silent: leader == "", Status: cluster.Status{Node: n, Leader: leader, Leads: n == leader}}
}
