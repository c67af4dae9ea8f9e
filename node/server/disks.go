package server

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/transport"
)

// A server that comes back without a vote or an entry that it had acknowledged can make the cluster
// forget what was committed. It cannot notice that itself, so the others tell it. Each disk gets a
// random name when its server first starts, and the other servers remember that name. The leader also
// tells each server how much of the log that server has acknowledged.

// Disks holds the names of this server's disk and its peers' disks, in a file next to its storage.
type Disks struct {
	mu     sync.Mutex
	path   string
	Own    string             `json:"own"`
	Others map[raft.ID]string `json:"others"`
}

// disksFile lies in the directory of the data.
const disksFile = "disks.json"

// OpenDisks reads the names, or draws one for a new disk.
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

// write replaces the file as a whole, durably.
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
	if runtime.GOOS == "windows" { // where folders cannot be synced
		return nil
	}
	dir, err := os.Open(filepath.Dir(d.path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// meet keeps the name of another server's disk, or says that it is not the one it was.
func (d *Disks) meet(id raft.ID, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch known := d.Others[id]; known {
	case name:
		return nil
	case "":
		d.Others[id] = name
		err := d.write()
		if err != nil {
			delete(d.Others, id) // so that the next connection writes it again
		}
		return err
	default:
		return fmt.Errorf("server %q comes back with another disk than it had, and has forgotten what it voted and acknowledged: "+
			"bring that disk back, or remove the server and add a new one under another name", id)
	}
}

// memory returns what this server tells another one about its disk.
func (s *Server) memory(of raft.ID) transport.Memory {
	m := transport.Memory{Commands: uint64(kv.Newest)}
	if s.cfg.Disks == nil {
		return m
	}
	s.cfg.Disks.mu.Lock()
	m.Own, m.Yours = s.cfg.Disks.Own, s.cfg.Disks.Others[of]
	s.cfg.Disks.mu.Unlock()
	status := s.status.Load()
	for _, p := range status.Peers {
		if p.ID == of {
			m.Term, m.Acknowledged = status.Term, p.Match
		}
	}
	return m
}

// publishedWithin is how long the status may lag behind what was sent already.
const publishedWithin = 200 * time.Millisecond

// remind takes what another server says. An error refuses the connection. If it is this server that has
// forgotten something, it ends.
func (s *Server) remind(from raft.ID, m transport.Memory) error {
	s.hear(replica.Knows{Server: from, Commands: generation(m)})
	if s.cfg.Disks == nil || m.Own == "" {
		return nil
	}
	if lost := s.lost.Load(); lost != nil {
		return *lost
	}
	var forgot string
	if m.Yours != "" && m.Yours != s.cfg.Disks.Own {
		forgot = "it had another disk before"
	}
	if forgot == "" && s.lacks(m) {
		// What was just acknowledged may not show yet.
		select {
		case <-time.After(publishedWithin):
		case <-s.ended:
			if lost := s.lost.Load(); lost != nil {
				return *lost
			}
			return nil
		}
		if is := s.status.Load(); s.lacks(m) {
			forgot = fmt.Sprintf("it had acknowledged entry %d in term %d, and its log ends with %d in term %d", m.Acknowledged, m.Term, is.LastIndex, is.Term)
		}
	}
	if forgot == "" {
		return s.cfg.Disks.meet(from, m.Own)
	}
	err := fmt.Errorf("the disk of this server is not what it was, says server %q: %s; it neither serves nor votes, as it has forgotten what it promised: "+
		"bring the disk back, or remove the server from the cluster and add a new one under another name", from, forgot)
	if s.lost.CompareAndSwap(nil, &err) {
		s.forgot <- err
	}
	return err
}

// generation is which commands another server can read. The first release told only the name of its disk, and servers
// before it not even that.
func generation(m transport.Memory) kv.Generation {
	switch {
	case m.Commands != 0:
		return kv.Generation(m.Commands)
	case m.Own != "":
		return kv.WithLeases
	default:
		return kv.BeforeLeases
	}
}

// hear hands over what another server can read.
func (s *Server) hear(what replica.Knows) {
	select {
	case s.heard <- what:
	case <-s.ended:
	}
}

// lastWords is how long a server that has forgotten something still tells that to those who dial it, longer
// than they wait before they do so again. It neither serves nor votes any more.
const lastWords = time.Second

// lacks reports whether the leader of a term knows of an acknowledgement that is not in this log. In one
// term, no entry that its leader has seen acknowledged goes again.
func (s *Server) lacks(m transport.Memory) bool {
	is := s.status.Load()
	return m.Acknowledged > 0 && (is.Term < m.Term || is.Term == m.Term && is.LastIndex < m.Acknowledged)
}
