package server

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
	"senkei/node/replica"
)

// side describes one server of a meeting: its cluster ID, and the disks that it knows, as in "n1=A n2=B".
type side struct{ clusterID, disks string }

func TestEachRowOfTheTableDecidesItsMeetings(t *testing.T) {
	// We are n1, and our own disk is A. X is a disk that n1 had before.
	three, one := voters("n1", "n2", "n3"), voters("n1")
	var (
		blank       = replica.Status{}
		newFounder  = replica.Status{Term: 1, LastIndex: 1, ConfigurationIndex: 1, Configuration: three}
		elected     = replica.Status{Term: 3, LastIndex: 3, ConfigurationIndex: 1, Configuration: three}
		working     = replica.Status{Term: 3, LastIndex: 90, StoreBytes: 70, ConfigurationIndex: 1, Configuration: three}
		emptied     = replica.Status{Term: 3, LastIndex: 90, ConfigurationIndex: 1, Configuration: three}
		grown       = replica.Status{Term: 3, LastIndex: 90, StoreBytes: 70, ConfigurationIndex: 40, Configuration: three}
		aloneUnused = replica.Status{Term: 2, LastIndex: 2, ConfigurationIndex: 1, Configuration: one}
		alone       = replica.Status{Term: 2, LastIndex: 90, StoreBytes: 70, ConfigurationIndex: 1, Configuration: one}
		recovered   = replica.Status{Term: 4, LastIndex: 90, StoreBytes: 70, ConfigurationIndex: 80, Configuration: one}
	)
	knowsN2, knowsNobody := side{"ours", "n1=A n2=B"}, side{"ours", "n1=A"}
	foundedByX := deriveClusterID("X", one)

	type example struct {
		status          replica.Status
		ours, theirs    side
		peer            raft.ID // n3 by default
		unlisted, leads bool
	}
	rows := map[string]struct {
		action   action
		examples map[string]example
	}{
		"a directory under another name": {refuse, map[string]example{
			"the peer has a copy of a member's": {status: working, ours: knowsN2, theirs: side{"ours", "n1=A n3=B"}},
			"we have that of a member that never met n1": {
				status: grown, ours: side{"ours", "n1=A n3=C"}, theirs: side{"ours", "n1=X n2=A n3=C"}, leads: true,
			},
		}},
		"a peer with another disk": {refuse, map[string]example{
			"a wiped member":           {status: working, ours: knowsN2, peer: "n2", theirs: side{"ours", "n2=Y"}},
			"which accuses us as well": {status: newFounder, ours: knowsN2, peer: "n2", theirs: side{"ours", "n1=X n2=Y"}},
		}},
		"servers that know each other": {admit, map[string]example{
			"members":                 {status: working, ours: knowsN2, peer: "n2", theirs: knowsN2},
			"that derived other IDs":  {status: working, ours: knowsN2, peer: "n2", theirs: side{"theirs", "n1=A n2=B"}},
			"that dispute a third":    {status: working, ours: side{"ours", "n1=A n2=B n3=C"}, theirs: side{"ours", "n1=A n2=Y n3=C"}},
			"one of which is too old": {status: working, ours: knowsN2, peer: "n2", theirs: side{"", "n1=A n2=B"}},
		}},

		"a member that knew our old disk": {stopAsWiped, map[string]example{
			"after we took data": {status: working, ours: knowsN2, peer: "n2", theirs: side{"ours", "n1=X n2=B"}},
		}},
		"a witness while we hold no data": {stopAsWiped, map[string]example{
			"a leader, to a blank server":   {status: blank, ours: side{"", "n1=A"}, theirs: side{"ours", "n1=X n3=C"}, leads: true},
			"a fellow founder":              {status: newFounder, ours: knowsNobody, theirs: side{"ours", "n1=X n3=C"}},
			"after a wiped majority elects": {status: elected, ours: knowsN2, theirs: side{"ours", "n1=X n2=Y n3=C"}},
			"anybody, to a sole founder":    {status: aloneUnused, ours: knowsNobody, theirs: side{"theirs", "n1=X n3=C"}},
		}},
		"a witness from the cluster that we founded": {stopAsWiped, map[string]example{
			"after we took writes": {status: alone, ours: knowsNobody, theirs: side{foundedByX, "n1=X n3=C"}},
			"after our removal":    {status: aloneUnused, ours: knowsNobody, theirs: side{foundedByX, "n1=X n3=C"}, unlisted: true},
			"founded by release 6": {status: alone, ours: knowsNobody, theirs: side{"upgraded-x", "n1=X n3=C"}},
			"founded by release 7": {status: alone, ours: knowsNobody, theirs: side{deriveClusterID("prod", one), "n1=X n3=C"}},
		}},

		"a cluster that has not added us": {refuse, map[string]example{
			"it dials a former member": {status: blank, ours: side{"", "n1=A"}, theirs: side{"theirs", "n1=X n3=C"}, unlisted: true, leads: true},
		}},
		"another cluster ID": {refuse, map[string]example{
			"other founders":                      {status: working, ours: knowsN2, theirs: side{"theirs", "n3=C"}},
			"a stranger that has seen our disk":   {status: working, ours: knowsN2, theirs: side{"theirs", "n1=A n3=C"}},
			"an upgraded stranger":                {status: working, ours: knowsN2, theirs: side{"upgraded-x", "n3=C"}},
			"a stranger, before we have an ID":    {status: grown, ours: side{"", "n1=A n2=B"}, theirs: side{"theirs", "n3=C"}},
			"an upgraded cluster that removed us": {status: alone, ours: knowsNobody, theirs: side{"upgraded-x", "n1=X n3=C"}, unlisted: true},
			"an accuser with other founders":      {status: newFounder, ours: knowsNobody, theirs: side{"theirs", "n1=X n3=C"}},
			"an accuser of a cluster of one":      {status: alone, ours: knowsNobody, theirs: side{"theirs", "n1=X n3=C"}, leads: true},
			"the cluster that we recovered from":  {status: recovered, ours: knowsNobody, theirs: side{foundedByX, "n1=X n3=C"}, leads: true},
			"a leftover, once others joined us":   {status: grown, ours: knowsN2, theirs: side{foundedByX, "n1=X n3=C"}},
			"the cluster that we left on purpose": {
				status: aloneUnused, ours: knowsNobody, theirs: side{"theirs", "n1=X n3=C"}, unlisted: true,
			},
		}},
		"any other witness": {refuse, map[string]example{
			"a leftover accuses a working cluster": {status: working, ours: knowsN2, theirs: side{"ours", "n1=X n3=C"}, leads: true},
			"or one whose keys are all deleted":    {status: emptied, ours: knowsN2, theirs: side{"ours", "n1=X n3=C"}, leads: true},
			"an accuser that is no member":         {status: working, ours: knowsN2, peer: "n4", theirs: side{"ours", "n1=X n2=B n4=D"}},
			"an accuser of release 6":              {status: working, ours: knowsN2, theirs: side{"", "n1=X n3=C"}},
			"a follower accuses a blank server":    {status: blank, ours: side{"", "n1=A"}, theirs: side{"theirs", "n1=X n3=C"}},
		}},
		"the same names on other disks": {refuse, map[string]example{
			"a member is disputed":                 {status: working, ours: knowsN2, theirs: side{"ours", "n2=Y n3=C"}},
			"although another is agreed on":        {status: working, ours: knowsN2, theirs: side{"ours", "n1=A n2=Y n3=C"}},
			"a former member is all that we share": {status: grown, ours: side{"ours", "n1=A n9=F"}, theirs: side{"ours", "n3=C n9=G"}},
		}},
		"a stranger without a cluster ID": {refuse, map[string]example{
			"it is no member":        {status: working, ours: knowsN2, peer: "n4", theirs: side{"", "n4=D"}},
			"it missed the founding": {status: working, ours: knowsN2, theirs: side{"", "n1=A n3=C"}},
		}},

		"a new member of our cluster": {admit, map[string]example{
			"a late founder":               {status: working, ours: knowsN2, theirs: side{"ours", "n3=C"}},
			"it joined while we were down": {status: working, ours: knowsN2, peer: "n4", theirs: side{"ours", "n1=A n4=D"}},
			"the leader that adds us":      {status: blank, ours: side{"", "n1=A"}, theirs: side{"ours", "n3=C"}, leads: true},
			"it had to guess its ID":       {status: grown, ours: knowsN2, theirs: side{"upgraded-x", "n2=B n3=C"}},
			"we have no ID yet":            {status: grown, ours: side{"", "n1=A n2=B"}, theirs: side{"ours", "n2=B n3=C"}},
			"a founder of release 6":       {status: newFounder, ours: knowsN2, theirs: side{"", "n3=C"}},
			"a known member of release 6":  {status: working, ours: knowsN2, peer: "n2", theirs: side{"", "n2=B"}},
			"a former member is disputed":  {status: grown, ours: side{"ours", "n1=A n2=B n9=F"}, theirs: side{"ours", "n2=B n3=C n9=G"}},
			"while we are still joining":   {status: blank, ours: side{"ours", "n1=A n2=B n9=F"}, theirs: side{"ours", "n2=B n3=C n9=G"}},
			"our --cluster was corrected":  {status: working, ours: knowsN2, theirs: side{deriveClusterID("prod", three), "n3=C"}},
			"its --cluster was corrected":  {status: newFounder, ours: knowsNobody, theirs: side{"theirs", "n1=A n2=B n3=C"}},
		}},
	}

	require.Len(t, rows, len(meetingRules))
	for _, r := range meetingRules {
		require.NotEmpty(t, rows[r.name].examples, r.name)
		require.Equal(t, rows[r.name].action, r.action, r.name)

		for name, e := range rows[r.name].examples {
			t.Run(r.name+": "+name, func(t *testing.T) {
				m := meeting{
					us: "n1", ours: identityOf(e.ours.clusterID, e.ours.disks),
					peer: cmp.Or(e.peer, "n3"), theirs: identityOf(e.theirs.clusterID, e.theirs.disks),
					status: &e.status, clusterName: "prod", peerListsUs: !e.unlisted, peerLeads: e.leads,
				}
				require.Equal(t, r.name, m.decide().name)
			})
		}
	}
}

func TestARefusalNamesBothServersAndSparesTheirData(t *testing.T) {
	for _, r := range meetingRules {
		if r.action != refuse {
			continue
		}
		message := meeting{us: "n1", peer: "n2", status: &replica.Status{Term: 2}}.refusal(r).Error()
		require.Contains(t, message, `"n1"`)
		require.Contains(t, message, `"n2"`)
		require.NotRegexp(t, `%!|empty|delete`, message)
	}
}
