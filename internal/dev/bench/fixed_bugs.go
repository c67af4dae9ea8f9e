package main

import (
	"fmt"
	"regexp"
	"slices"

	"senkei/harness/record/signature"
)

// This file lists the bugs that the "bugs" command looks for.

// project is a store or a library whose releases can be simulated.
type project struct {
	name, module string
	// server is the folder of our server around a library, relative to this module. It is empty for a store.
	server   string
	requires []string // further arguments of "go get"
	args     []string // of "senkei sim"
}

var (
	etcdProject = &project{name: "etcd", module: "go.etcd.io/etcd/server/v3", args: []string{"etcd"}}
	natsProject = &project{
		name: "NATS", module: "github.com/nats-io/nats-server/v2",
		// This is the first version of the SDK that needs no cgo.
		requires: []string{"github.com/antithesishq/antithesis-sdk-go@v0.5.0-default-no-op"},
		args:     []string{"nats", "--set=sync_interval=always"}, // otherwise a power cut loses data by design
	}
	raftProject = &project{
		name: "hashicorp/raft", module: "github.com/hashicorp/raft", server: "raftkv",
		requires: []string{"github.com/hashicorp/raft-boltdb/v2@v2.3.0"}, args: []string{"raftkv.yaml"},
	}
	badgerProject = &project{
		name: "Badger", module: "github.com/dgraph-io/badger/v4", server: "testdata/badgerkv", args: []string{"badgerkv.yaml"},
	}
)

// fixedBug is a bug that a release has fixed, with the regular expressions that tell it from other failures. The search
// never sees those.
type fixedBug struct {
	project         *project
	number          string // of its issue or pull request
	title           string
	affected, fixed string

	signature string   // matches a failure's signature and reason; empty if nothing would identify the bug
	evidence  []string // each matches the text of readEvidence
	unless    string   // does not match that text; may be empty
}

const (
	revisionsDiffer = `replicas have diverged|two changes have one revision|a change has a second revision|revision fell`

	crashed      = `fault: (kill|power|crash)\b`
	defragmented = `fault: defragment\b`
	compacted    = `fault: compact\b`
	lostPower    = `fault: power\b|power: true`
	severalNodes = `(?m)^==> n2\.log`

	compactedTooFar  = `compaction encountered error.*future revision`
	permissionDenied = `auth: permission denied`
	// Three other bugs also make revisions differ. That of a power cut is in examples/systems/etcd-lost-snapshot.
	otherDivergence = compactedTooFar + "|" + permissionDenied + "|" + lostPower

	// This shows a stop before a server of NATS has found its peers.
	stoppedInRecovery = `cluster recovering state.*\n(.*\n){0,8}.*Initiating Shutdown`
)

var fixedBugs = []fixedBug{
	{
		// The only member acknowledges a write before it syncs its log, and then loses its power.
		project: etcdProject, number: "14370", title: "a single member loses a write", affected: "3.5.0", fixed: "3.5.5",
		signature: `missing writes, across`, unless: severalNodes,
	},
	{
		// A deposed leader repeats a ReadIndex request, gets late answers, and serves a stale read.
		project: etcdProject, number: "20418", title: "a stale read", affected: "3.6.4", fixed: "3.6.9",
		signature: `stale read`, evidence: []string{`ReadIndex response took too long, retrying`, `fault: (pause|stall|delay)\b`},
	},
	{
		// A member is killed inside Apply, before its transaction. After the restart, it lacks a write.
		project: etcdProject, number: "13766", title: "a crash skips an entry", affected: "3.5.2", fixed: "3.5.3",
		signature: revisionsDiffer, evidence: []string{crashed, severalNodes}, unless: defragmented + "|" + otherDivergence,
	},
	{
		// A member is killed after a defragmentation, and its revision is then ahead of the others'.
		project: etcdProject, number: "14685", title: "a crash in a defragmentation repeats entries", affected: "3.5.5", fixed: "3.5.6",
		signature: revisionsDiffer, evidence: []string{crashed, defragmented, severalNodes}, unless: otherDivergence,
	},
	{
		// After a compaction at a delete and a kill, a member reuses revisions.
		project: etcdProject, number: "17780", title: "a crash in a compaction lowers the revision", affected: "3.5.13", fixed: "3.5.14",
		signature: revisionsDiffer, evidence: []string{compactedTooFar},
	},
	{
		// Among compactions, a watch that starts at the revision of a delete skips that delete.
		project: etcdProject, number: "18089", title: "a watch drops a compacted delete", affected: "3.5.15", fixed: "3.5.16",
		signature: `a watch skipped a change.*'s delete of`, evidence: []string{compacted},
	},
	{
		// A member is cut off while the others restart. Its open watch then delivers an older revision.
		project: etcdProject, number: "15271", title: "a watch goes back after a snapshot", affected: "3.5.7", fixed: "3.5.8",
		signature: `a watch went back`,
	},
	{
		// A member defragments while it catches up. After a kill, its database is older than its snapshot, and it panics.
		project: etcdProject, number: "20271", title: "a defragmentation overwrites a snapshot", affected: "3.6.4", fixed: "3.6.5",
		signature: `^node: |` + revisionsDiffer, evidence: []string{defragmented}, unless: otherDivergence,
	},
	{
		// A member misses a new permission. It alone denies that user's write, so its revision stays behind.
		project: etcdProject, number: "14571", title: "a member forgets permissions", affected: "3.5.5", fixed: "3.5.6",
		signature: revisionsDiffer, evidence: []string{permissionDenied},
	},
	{
		// A killed server returns and leads the metadata group, and the stream is gone.
		project: natsProject, number: "6888", title: "kills delete the stream", affected: "2.10.22", fixed: "2.10.23",
		signature: `data gone`, evidence: []string{crashed}, unless: lostPower + "|" + stoppedInRecovery,
	},
	{
		project: natsProject, number: "6061", title: "a stop in a recovery deletes Raft's state", affected: "2.10.22", fixed: "2.10.23",
		// NATS logs nothing when it deletes the state, and both versions lose writes for other reasons.
	},
	{
		project: natsProject, number: "7424", title: "two catch-ups cut committed entries", affected: "2.12.0", fixed: "2.12.1",
		signature: `WAL truncate lost commits`, unless: lostPower,
	},
	{
		project: natsProject, number: "7698", title: "two leaders in one term", affected: "2.12.3", fixed: "2.12.4",
		signature: `Two leaders using the same term`, unless: lostPower,
	},
	{
		project: raftProject, number: "606", title: "a majority elects no leader", affected: "1.7.0", fixed: "1.7.1",
		signature: `^expectations: missed `, evidence: []string{`rejecting pre-vote request since we have a leader`},
	},
	{project: raftProject, number: "581", title: "writes make a transfer fail", affected: "1.6.0", fixed: "1.6.1"},
	{
		// Writes that Sync has confirmed are missing after a power cut.
		project: badgerProject, number: "1847", title: "`Sync` skips the log", affected: "4.1.0", fixed: "4.2.0",
		signature: `missing writes, across a power cut`,
	},
}

func (b fixedBug) String() string {
	return fmt.Sprintf("%s #%s: %s", b.project.name, b.number, b.title)
}

// explains reports whether a run with these failures and this evidence shows the bug.
func (b fixedBug) explains(failures signature.Failures, evidence []byte) bool {
	isSymptom := func(f signature.Failure) bool {
		text := f.Signature.String() + ": " + f.Reason
		return f.Signature.IsViolation() && regexp.MustCompile(b.signature).MatchString(text)
	}
	if b.signature == "" || !slices.ContainsFunc(failures, isSymptom) {
		return false
	}
	for _, pattern := range b.evidence {
		if !regexp.MustCompile(pattern).Match(evidence) {
			return false
		}
	}
	return b.unless == "" || !regexp.MustCompile(b.unless).Match(evidence)
}
