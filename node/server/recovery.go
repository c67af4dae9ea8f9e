package server

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"

	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
)

// Recovery describes the directory that [ForceNewCluster] has turned into a new cluster.
type Recovery struct {
	Survivor raft.Server        // the only member of the new cluster
	Former   raft.Configuration // the members of the old cluster
	// Applied is the last entry that is known to have been committed in the old cluster. LastIndex is the last entry
	// that the survivor had. The new cluster commits the entries between the two as well.
	Applied, LastIndex uint64
}

// ForceNewCluster makes a stopped server the only member of a new cluster, with all the data in its storage. It is the
// last resort of a cluster that has lost its majority for good, and it breaks Raft's guarantees: committed entries that
// never reached this server are lost. If survivor.Addr is empty, the server keeps its address.
//
// If ForceNewCluster is interrupted, it can be run again.
func ForceNewCluster(survivor raft.Server, store storage.Store, disks *Disks) (Recovery, error) {
	found, err := store.Load()
	if err != nil {
		return Recovery{}, err
	}
	if found.Base.Index == 0 {
		return Recovery{}, errors.New("the directory holds no data of a cluster: choose that of another server")
	}
	if err := disks.checkOwner(survivor.ID); err != nil {
		return Recovery{}, err
	}

	// Look at every configuration, because the survivor's own removal may be what broke the cluster.
	former := found.Base.Configuration
	stored, _ := former.Find(survivor.ID)
	for _, e := range found.Entries {
		if e.Kind == raft.Reconfigure {
			former = *e.Configuration
			later, _ := former.Find(survivor.ID)
			stored = cmp.Or(later, stored)
		}
	}
	if stored.ID == raft.None {
		return Recovery{}, fmt.Errorf("the directory knows the members %s, but not %q: "+
			"give the --id that the server had", former, survivor.ID)
	}
	survivor.Addr = cmp.Or(survivor.Addr, stored.Addr)

	// The survivor forgets the disks of the old cluster, but may be restarted with that cluster's --peers.
	if err := disks.recordMembers(found); err != nil {
		return Recovery{}, err
	}

	// Change the identity first. After a crash between the two writes, the forged entry must not be able to reach
	// the old cluster. The disk gets a new name too, since a known disk outweighs a different cluster ID.
	alone := raft.NewConfiguration(survivor)
	disks.Own, disks.Others, disks.DataLoss = rand.Text(), map[raft.ID]string{}, ""
	disks.ClusterID = deriveClusterID(disks.Own, alone)
	if err := disks.write(); err != nil {
		return Recovery{}, fmt.Errorf("store the directory's identity: %w", err)
	}

	// A configuration takes effect once it is in the log (thesis §4.1). So the server will elect itself, and commit
	// its whole log. The tail of that log may hold acknowledged writes, which is why we keep it.
	lastIndex := found.Base.Index + uint64(len(found.Entries))
	hard := raft.HardState{Term: found.Hard.Term + 1}
	entry := raft.Entry{Index: lastIndex + 1, Term: hard.Term, Kind: raft.Reconfigure, Configuration: &alone}
	if err := store.Persist([]replica.Persist{{Hard: &hard, Entries: []raft.Entry{entry}}}); err != nil {
		return Recovery{}, err
	}
	return Recovery{Survivor: survivor, Former: former, Applied: found.State.Applied, LastIndex: lastIndex}, nil
}
