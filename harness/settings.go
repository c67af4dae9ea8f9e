package harness

import (
	"time"

	"senkei/harness/cluster"
	"senkei/internal/harness/recovery"
)

// The fields of a [Test] are of three kinds. Its settings decide what the run does, its provenance says where and when
// the run was made, and its outcome is what [Run] has added. This file lists the last two kinds. Every other field is a
// setting, so a new one reaches replays, shrinking and scenarios without being named anywhere.

// Settings returns t without its provenance and its outcome. Another run can be made from the result.
func (t Test) Settings() Test {
	t = t.WithProvenance(Test{})

	// Run learns these from the system and the schedule, before the cluster starts.
	t.KeyPrefix = ""
	t.Secrets = nil
	t.Logs = cluster.LogChecks{}
	t.WorkloadProgram = false
	t.Replicas = false
	t.ReplicasAtRest = false
	t.Plays = nil

	// These say how the run went.
	t.Began = time.Time{}
	t.Ended = time.Time{}
	t.StartUp = 0
	t.Healed = 0
	t.Silent = nil
	t.Crashed = nil
	t.HeldStarts = nil
	t.PeerListsDiffer = false
	t.GivenFiles = nil
	t.Exited = false
	t.Recovery = recovery.Record{}
	t.ProgramOutcome = ProgramOutcome{}
	t.FileSizes = nil
	t.Played = nil
	t.Situations = nil
	t.Untested = nil
	t.Repeated = nil
	t.Unanswered = nil
	t.Compactions = nil
	t.DiskCalls = nil
	t.DisksUnused = nil
	t.OrderTrial = nil
	t.Outages = nil
	t.Missed = nil
	t.Bypass = ""
	t.Fired = nil
	t.PartialFaults = nil
	t.Kept = nil
	t.Observed = Observed{}

	// These say what went wrong.
	t.FullDisk = ""
	t.RuntimeFailure = ""
	t.Problems = nil
	t.Interrupted = false
	t.Unsupported = ""
	t.Notes = nil
	t.Remarks = nil
	t.Symptoms = nil
	t.Broken = ""
	t.BrokenRule = ""
	t.BrokenMessage = ""
	t.BrokenAt = 0
	t.DesignOnly = false
	t.LivenessUnjudged = false
	return t
}

// WithProvenance returns t with those fields of source that say where, when and by which command the run was made. They
// have no effect on its course.
func (t Test) WithProvenance(source Test) Test {
	t.Replay = source.Replay
	t.Version = source.Version
	t.Started = source.Started
	t.Owner = source.Owner

	t.WorkDir = source.WorkDir
	t.Commit = source.Commit
	t.Files = source.Files
	t.Unquoted = source.Unquoted
	t.Programs = source.Programs
	return t
}
