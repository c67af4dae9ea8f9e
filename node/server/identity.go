package server

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file stores the identity of a data directory: the ID of its cluster, and the names of that cluster's disks.
// Servers compare their identities in meeting.go.

// Disks holds the name of each server's disk, including our own. Each data directory gets a random name, so a
// changed name reveals a wiped or replaced disk. The names are saved in a file next to the server's storage.
//
// A server must open the data directories of earlier releases, so the JSON names must not change.
type Disks struct {
	mu     sync.Mutex
	path   string
	Own    string             `json:"own"`
	Others map[raft.ID]string `json:"others"`
	// Members lists the servers that have been members since the founding, as far as Others may lack them. It is
	// empty if the log had lost the founders before they were recorded.
	Members []raft.ID `json:"members,omitempty"`
	// ClusterID identifies the cluster that the directory belongs to. It is empty until the server founds or joins
	// a cluster.
	ClusterID string `json:"cluster_id,omitempty"`
	// DataLoss is the error with which the server stopped when it found that it had lost data. It prevents a
	// restart, after which nobody might notice the loss.
	DataLoss string `json:"data_loss,omitempty"`
}

// disksFile is the file's name within the data directory.
const disksFile = "disks.json"

// OpenDisks loads the disk names from dir. For a new disk it generates and stores a random name.
func OpenDisks(dir string) (*Disks, error) {
	d := &Disks{path: filepath.Join(dir, disksFile), Others: map[raft.ID]string{}}
	text, err := os.ReadFile(d.path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		d.Own = rand.Text()
		err = d.write()
	case err == nil:
		err = json.Unmarshal(text, d)
	}
	if err != nil {
		return nil, fmt.Errorf("read the names of disks: %w", err)
	}
	return d, nil
}

// write replaces the file atomically and durably.
func (d *Disks) write() error {
	text, err := json.Marshal(d)
	if err != nil {
		return err
	}
	next := d.path + ".next"
	file, err := os.Create(next)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(next, d.path); err != nil {
		return err
	}
	if runtime.GOOS == "windows" { // Windows cannot sync a directory
		return nil
	}
	dir, err := os.Open(filepath.Dir(d.path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// identity is a copy of a directory's identity, either our own or a peer's.
type identity struct {
	clusterID string
	disks     map[raft.ID]string // the name of each server's disk, including the directory's own
}

// identity returns the identity of the directory, which belongs to the server "own".
func (d *Disks) identity(own raft.ID) identity {
	d.mu.Lock()
	defer d.mu.Unlock()

	disks := map[raft.ID]string{own: d.Own}
	maps.Copy(disks, d.Others)
	return identity{clusterID: d.ClusterID, disks: disks}
}

// checkOwner returns an error if the directory was written by another server than "own".
func (d *Disks) checkOwner(own raft.ID) error {
	if d.Others[own] == "" {
		return nil
	}
	return fmt.Errorf("the directory %s belongs to another server, which knew %q as its peer: "+
		"start each server with its own --id and --data", filepath.Dir(d.path), own)
}

// CheckUnused returns an error if the directory has been part of a cluster. Call it if the storage is missing: peers
// that recognize the disk's name would trust a server that has forgotten its log.
func (d *Disks) CheckUnused() error {
	if d.ClusterID == "" && len(d.Others) == 0 {
		return nil
	}
	return fmt.Errorf("the directory %s has its %s, but has lost its log: bring the missing files back, "+
		"or remove the server from the cluster and add a new one with a new directory",
		filepath.Dir(d.path), disksFile)
}

// adopt durably adds the identity of a server of the same cluster to our own. A disk's name, once known, is never
// replaced. If adopt fails, it has changed nothing, so that the next handshake tries again.
func (d *Disks) adopt(own raft.ID, peer identity) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	next := Disks{path: d.path, Own: d.Own, Others: map[raft.ID]string{}, Members: d.Members, ClusterID: d.ClusterID, DataLoss: d.DataLoss}
	maps.Copy(next.Others, peer.disks)
	maps.Copy(next.Others, d.Others)
	delete(next.Others, own)

	// A directory takes the ID of its first peer. After that, IDs differ only if an upgrade had to guess them (see
	// guessedIDPrefix), and the members agree on the smallest.
	isFirst := d.ClusterID == "" || len(d.Others) == 0
	isSmaller := peer.hasMetPeers() && peer.clusterID < d.ClusterID
	if peer.clusterID != "" && (isFirst || isSmaller) {
		next.ClusterID = peer.clusterID
	}

	if next.ClusterID == d.ClusterID && len(next.Others) == len(d.Others) {
		return nil
	}
	if err := next.write(); err != nil {
		return fmt.Errorf("store the directory's identity: %w", err)
	}
	d.Others, d.ClusterID = next.Others, next.ClusterID
	return nil
}

// setClusterID durably sets d.ClusterID.
func (d *Disks) setClusterID(id string) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.ClusterID == id {
		return nil
	}
	d.ClusterID = id
	if err := d.write(); err != nil {
		return fmt.Errorf("store the directory's identity: %w", err)
	}
	return nil
}

// recordMembers durably adds to d.Members the servers in a log, which compaction will drop, and those in d.Others.
func (d *Disks) recordMembers(found replica.Disk) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	// A list without the founders would make strangers of them.
	if len(d.Members) == 0 && found.Base.ConfigurationIndex != 1 {
		return nil
	}

	servers := slices.Clone(found.Base.Configuration.Servers)
	for _, e := range found.Entries {
		if e.Kind == raft.Reconfigure {
			servers = append(servers, e.Configuration.Servers...)
		}
	}
	members := slices.AppendSeq(slices.Clone(d.Members), maps.Keys(d.Others))
	for _, s := range servers {
		members = append(members, s.ID)
	}
	slices.Sort(members)
	members = slices.Compact(members)

	if slices.Equal(members, d.Members) {
		return nil
	}
	d.Members = members
	if err := d.write(); err != nil {
		return fmt.Errorf("store the directory's identity: %w", err)
	}
	return nil
}

// wasNeverMember reports whether the directory knows its cluster's members since the founding, and a server is not
// among them.
func (d *Disks) wasNeverMember(id raft.ID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	return len(d.Members) > 0 && !slices.Contains(d.Members, id) && d.Others[id] == ""
}

// recordDataLoss durably sets d.DataLoss.
func (d *Disks) recordDataLoss(loss error) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.DataLoss = loss.Error()
	return d.write()
}

// deriveClusterID returns the ID of the cluster with the given name and founders, so that the founders agree on it
// before they have met. It ignores addresses, because each server may reach the others by its own route.
//
// A sole founder has nobody to agree with, and passes its disk's name in place of the cluster's. If it is wiped and
// founds a second cluster, the IDs then show the split.
func deriveClusterID(name string, founders raft.Configuration) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %s", name, founders))
	return fmt.Sprintf("%x", sum[:8])
}

// guessedIDPrefix marks the cluster ID of a directory that an earlier release wrote, and that has compacted its founders
// away. Such an ID is derived from the oldest configuration that is left, so it may differ between members. It sorts
// after every other ID.
const guessedIDPrefix = "upgraded-"

// hasGuessedID reports whether the directory joined its cluster before there were cluster IDs, and has no certain one.
func (a identity) hasGuessedID() bool {
	return a.clusterID == "" || strings.HasPrefix(a.clusterID, guessedIDPrefix)
}

// hasMetPeers reports whether the directory knows another disk than its own.
func (a identity) hasMetPeers() bool { return len(a.disks) > 1 }

// isBlank reports whether the directory has neither founded nor joined a cluster.
func (a identity) isBlank() bool { return a.clusterID == "" && !a.hasMetPeers() }

// sharesDisk reports whether the two identities know the same disk of any server.
func (a identity) sharesDisk(b identity) bool {
	for id := range a.disks {
		if a.agreesOn(id, b) {
			return true
		}
	}
	return false
}

// disagreements returns the servers of which the two identities know different disks.
func (a identity) disagreements(b identity) []raft.ID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.disks)), func(id raft.ID) bool { return !a.disagreesOn(id, b) })
}

// disagreesOnCluster reports whether the two identities have different cluster IDs.
func (a identity) disagreesOnCluster(b identity) bool {
	return a.clusterID != "" && b.clusterID != "" && a.clusterID != b.clusterID
}

// knowsAsAnother reports whether a knows the disk that b names for a server, but as that of another server.
func (a identity) knowsAsAnother(id raft.ID, b identity) bool {
	return !a.agreesOn(id, b) && slices.Contains(slices.Collect(maps.Values(a.disks)), b.disks[id])
}

// agreesOn reports whether the two identities know the same disk of a server.
func (a identity) agreesOn(id raft.ID, b identity) bool {
	return a.disks[id] != "" && a.disks[id] == b.disks[id]
}

// disagreesOn reports whether the two identities know different disks of a server.
func (a identity) disagreesOn(id raft.ID, b identity) bool {
	return a.disks[id] != "" && b.disks[id] != "" && a.disks[id] != b.disks[id]
}

// encodeDisks encodes the disks' names for a handshake. A cluster may have had more servers than fit, so the
// current members take precedence.
func (a identity) encodeDisks(members raft.Configuration) string {
	var ids []raft.ID
	for _, s := range members.Servers {
		ids = append(ids, s.ID)
	}
	ids = append(ids, slices.Sorted(maps.Keys(a.disks))...)

	var encoded []byte
	included := map[raft.ID]string{}
	for _, id := range ids {
		if a.disks[id] == "" {
			continue
		}
		included[id] = a.disks[id]
		longer, _ := json.Marshal(included) // strings always encode
		if len(longer) > limits.HelloBytesMax/2 {
			break
		}
		encoded = longer
	}
	return string(encoded)
}
