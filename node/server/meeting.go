package server

import (
	"fmt"
	"slices"

	"senkei/node/raft"
	"senkei/node/replica"
)

// This file decides what happens when another server connects to us. Raft cannot tell whether the two belong together:
// every cluster starts at index 1 in term 1, so the logs of unrelated clusters seem to match.
//
// The cluster ID separates clusters with different names or founders. A cluster that is set up afresh can have the same
// ID as its predecessor, though. So each data directory (a disk) also gets a random name when it is created. Servers
// compare the names that they know, and pass them on to each other.
//
// Suppose that n1 knows the disks {n1: A, n2: B}, and n3 connects with the same cluster ID:
//
//	n3 knows          n1 concludes
//	{n3: C}           n3 is a founder that starts late. Admit it, and remember C.
//	{n2: B, n3: C}    n3 has met our n2, so it is one of us. Admit it.
//	{n2: X, n3: C}    n3 has met another n2, so it comes from another cluster. Refuse it.
//	{n1: X, n3: C}    n3 has met another n1. Either we were wiped, or n3 is left over from an earlier cluster.
//
// In the last case, n3 is a witness: a peer that remembers another disk for us. If we believe it, we stop for good.
//
// Each of two clusters with the same founders began with a majority of them. Majorities overlap, so there is a
// founder on whose disk the two disagree.

// A meeting holds all that we know when a peer connects to us. Its methods are pure.
type meeting struct {
	us, peer     raft.ID
	ours, theirs identity
	status       *replica.Status // ours
	clusterName  string          // the transport has checked that the peer uses the same
	peerListsUs  bool            // we are in the peer's configuration
	peerLeads    bool
}

// An action is what we do with a peer that connects.
type action int

const (
	refuse      action = iota // close the connection, and carry on
	admit                     // deliver the peer's messages, and adopt its identity
	stopAsWiped               // believe that we were wiped: record the loss, and stop
)

// A rule is one row of [meetingRules].
type rule struct {
	name    string
	applies func(meeting) bool
	action  action
	// reason explains a refusal to the operator. It is a format, whose arguments are the names of the peer and of
	// this server, then their cluster IDs, and then [meeting.foreignRemedy].
	reason string
}

// meetingRules says who meets whom, and what happens. The first row that applies decides.
var meetingRules = []rule{
	// A peer with the wrong directory is no witness, so these two rows come first.
	{"a directory under another name", meeting.hasMisplacedDirectory, refuse,
		"one of the servers %[1]q and %[2]q has a directory that belongs to another server, or a copy of it: " +
			"start each server with its own --id and --data"},
	{"a peer with another disk", meeting.peerChangedDisk, refuse,
		"server %[1]q comes back with another disk than it had, " +
			"so it was wiped, or it and %[2]q have directories of different clusters: %[5]s"},

	{"servers that know each other", meeting.haveMet, admit, ""},

	// A leftover of an earlier cluster must not stop a working one, so only these witnesses are believed.
	{"a member that knew our old disk", meeting.isMemberWitness, stopAsWiped, ""},
	{"a witness while we hold no data", meeting.isWitnessBeforeAnyData, stopAsWiped, ""},
	{"a witness from the cluster that we founded", meeting.isWitnessOfSoleFounder, stopAsWiped, ""},

	{"a cluster that has not added us", meeting.isBlankAndUnlisted, refuse,
		"server %[2]q is new, and the cluster of %[1]q has not added it"},
	{"another cluster ID", meeting.clusterIDsConflict, refuse,
		"servers %[1]q and %[2]q belong to different clusters (IDs %[3]q and %[4]q), " +
			"as their directories began with different --cluster or --peers, or with --force-new-cluster: %[5]s"},
	{"any other witness", meeting.peerIsWitness, refuse,
		"server %[1]q knew another disk of %[2]q, so %[2]q was wiped or its name was used before, " +
			"or the two have directories of different clusters: %[5]s"},
	{"the same names on other disks", meeting.disksConflict, refuse,
		"servers %[1]q and %[2]q belong to different clusters, " +
			"which were set up with the same names on different disks: %[5]s"},
	{"a stranger without a cluster ID", meeting.isUnexpectedWithoutID, refuse,
		"server %[1]q sends no cluster ID, and %[2]q has never met it: upgrade it, or %[5]s"},

	{"a new member of our cluster", func(meeting) bool { return true }, admit, ""},
}

// decide returns the first row of [meetingRules] that applies.
func (m meeting) decide() rule {
	for _, r := range meetingRules {
		if r.applies(m) {
			return r
		}
	}
	panic("server: no rule applies to a meeting")
}

// refusal returns the error with which a rule refuses the peer.
func (m meeting) refusal(r rule) error {
	return fmt.Errorf(r.reason, m.peer, m.us, m.theirs.clusterID, m.ours.clusterID, m.foreignRemedy())
}

// foreignRemedy ends the refusal of a server of another cluster. Both servers log the refusal, and we do not know
// whether the peer has the good data, so our word alone must not make the operator delete a directory.
func (m meeting) foreignRemedy() string {
	const manual = `(see "Data directories" in senkei help api)`
	if m.mayStillBeFounding() {
		return fmt.Sprintf("keep the directory of %s if the cluster has ever served %s. %s", m.peer, manual, foundingRemedy(m.us))
	}
	return "keep both directories, find out which one has your data, and stop the other server " + manual
}

// wipeRemedy returns the advice for this server, once it believes that it was wiped.
func (m meeting) wipeRemedy() string {
	if m.mayStillBeFounding() {
		return foundingRemedy(m.us) + ". If it has served, this node needs its disk or a successor. " + dataLossRemedy
	}
	return dataLossRemedy
}

// mayStillBeFounding reports whether we are one of several founders, and see no sign that they have ever held an election.
func (m meeting) mayStillBeFounding() bool {
	isOneOfSeveral := hasFoundingConfiguration(m.status) && !isSoleFounder(m.status)
	return isOneOfSeveral && !hasSeenElection(m.status) && !m.peerLeads
}

// hasMisplacedDirectory reports whether either server knows the other's disk as that of a third.
func (m meeting) hasMisplacedDirectory() bool {
	return m.ours.knowsAsAnother(m.peer, m.theirs) || m.theirs.knowsAsAnother(m.us, m.ours)
}

func (m meeting) peerChangedDisk() bool { return m.ours.disagreesOn(m.peer, m.theirs) }

// haveMet reports whether the servers know each other's disks, and so have been admitted before.
func (m meeting) haveMet() bool { return m.knowsPeer() && m.ours.agreesOn(m.us, m.theirs) }

func (m meeting) knowsPeer() bool { return m.ours.agreesOn(m.peer, m.theirs) }

// peerIsWitness reports whether the peer remembers another disk for this server.
func (m meeting) peerIsWitness() bool { return m.ours.disagreesOn(m.us, m.theirs) }

// isMemberWitness reports whether a member that we know says that we were wiped. A wiped server may already hold
// data, from a member that never saw its old disk.
func (m meeting) isMemberWitness() bool {
	return m.peerIsWitness() && m.peerListsUs && m.isMember(m.peer) && m.knowsPeer()
}

// isWitnessBeforeAnyData reports whether a stranger says that we were wiped, and stopping would cost no data. A wiped
// server remembers nobody, so it has to believe a stranger.
func (m meeting) isWitnessBeforeAnyData() bool {
	if !m.peerIsWitness() || !m.peerListsUs || !holdsNoData(m.status) {
		return false
	}

	// Wait for the word of a leader if possible, because one leftover server does not lead. A founder cannot wait if
	// it might serve first, alone, or if the peer's cluster may have lost the majority that could elect a leader.
	isFellowFounder := m.status.Configuration.Voters() > 0 && !m.ours.disagreesOnCluster(m.theirs)
	return m.peerLeads || isFellowFounder || isSoleFounder(m.status)
}

// isWitnessOfSoleFounder reports whether we have founded a cluster alone, and so did our predecessor on the disk that
// the peer remembers. We were then probably restarted with the same --peers on an empty directory, so the peer is
// believed even if we have taken writes, or were removed.
func (m meeting) isWitnessOfSoleFounder() bool {
	if !m.peerIsWitness() || !isSoleFounder(m.status) {
		return false
	}

	// A guessed ID hides the founders. Believe such a peer at least if its cluster still counts on us.
	if m.theirs.hasGuessedID() {
		return m.peerListsUs
	}

	// A sole founder derives the cluster ID from its disk's name. In release 1079166e, it used the cluster's name.
	alone := m.status.Configuration
	return m.theirs.clusterID == deriveClusterID(m.theirs.disks[m.us], alone) ||
		m.theirs.clusterID == deriveClusterID(m.clusterName, alone)
}

// isBlankAndUnlisted reports whether we have neither founded nor joined a cluster, and the peer does not list us. A
// cluster keeps dialling its former members for a while, and a new server at such an address may be meant for another.
func (m meeting) isBlankAndUnlisted() bool { return m.ours.isBlank() && !m.peerListsUs }

// clusterIDsConflict reports whether the cluster IDs differ, and nothing explains the difference.
func (m meeting) clusterIDsConflict() bool {
	if m.ours.isBlank() || m.theirs.clusterID == "" || m.theirs.clusterID == m.ours.clusterID {
		return false
	}

	// If the operator has corrected --cluster since we founded the cluster, a founder that has yet to meet us derives
	// its ID from the new name.
	isFounder := hasFoundingConfiguration(m.status) && m.isMember(m.peer)
	if isFounder && m.theirs.clusterID == deriveClusterID(m.clusterName, m.status.Configuration) {
		return false
	}

	// An ID may be wrong if no peer has confirmed it, or if an upgrade had to guess it (see guessedIDPrefix). A disk that
	// both servers know then outweighs it.
	isInDoubt := !m.ours.hasMetPeers() || m.ours.hasGuessedID() || m.theirs.hasGuessedID()
	isOutweighed := isInDoubt && m.ours.sharesDisk(m.theirs)
	return !isOutweighed
}

// disksConflict reports whether the servers know different disks under one name.
func (m meeting) disksConflict() bool {
	// Members can remember different disks of a server that was wiped before its removal. Names are never forgotten,
	// so that must not divide servers that have another disk in common.
	disputed := m.ours.disagreements(m.theirs)
	if m.ours.sharesDisk(m.theirs) {
		return slices.ContainsFunc(disputed, m.isMember)
	}
	return len(disputed) > 0
}

// isUnexpectedWithoutID reports whether the peer runs a release without cluster IDs, and could come from anywhere. It is expected
// if we know its disk, or if it is a member.
func (m meeting) isUnexpectedWithoutID() bool {
	if m.theirs.clusterID != "" || m.ours.clusterID == "" || m.knowsPeer() {
		return false
	}

	// But founders start together. One that first appears after an election may have come from another cluster.
	missedFounding := hasFoundingConfiguration(m.status) && hasSeenElection(m.status)
	return !m.isMember(m.peer) || missedFounding
}

// isMember reports whether a server is in our configuration.
func (m meeting) isMember(id raft.ID) bool {
	_, found := m.status.Configuration.Find(id)
	return found
}

// hasSeenElection reports whether a server has left term 1, in which founders begin.
func hasSeenElection(status *replica.Status) bool { return status.Term > 1 }

// hasFoundingConfiguration reports whether a server's members are still the founders.
func hasFoundingConfiguration(status *replica.Status) bool { return status.ConfigurationIndex == 1 }

// holdsNoData reports whether a server's store is empty, and its log is no longer than the founding configuration and
// one entry from each election.
func holdsNoData(status *replica.Status) bool {
	return status.ConfigurationIndex <= 1 && status.LastIndex <= status.Term && status.StoreBytes == 0
}

// isSoleFounder reports whether a server has founded a cluster alone, which nobody has joined since.
func isSoleFounder(status *replica.Status) bool {
	return hasFoundingConfiguration(status) && len(status.Configuration.Servers) == 1
}
