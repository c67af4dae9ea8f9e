package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"senkei/node/internal/pebbledir"
	"senkei/node/raft"
	"senkei/node/server"
	"senkei/node/storage/pebble"
)

// survivor validates the flags that --force-new-cluster uses, and returns the new cluster's only member. The operator
// may leave the node's other flags in place.
func (f *flags) survivor() (raft.Server, error) {
	if err := f.checkRequired(); err != nil {
		return raft.Server{}, err
	}
	addrs, err := parsePeers(f.peers)
	if err != nil {
		return raft.Server{}, err
	}

	id := f.server.Replica.ID
	survivor := raft.Server{ID: id, Addr: cmp.Or(f.server.PeerAdvertise, addrs[id])}
	if survivor.Addr == "" {
		return survivor, nil
	}
	return survivor, checkDialable("--peer-advertise", survivor.Addr)
}

// forceNewCluster implements --force-new-cluster. It does not go on to serve, so that the flag cannot stay in a service's
// definition and split the cluster at the next reboot.
func forceNewCluster(f *flags, stdout io.Writer) error {
	survivor, err := f.survivor()
	if err != nil {
		return usageError{err}
	}

	found, err := pebbledir.Inspect(f.dataDir, nil)
	if err != nil {
		return err
	}
	if found.Blank {
		return fmt.Errorf("found no data of a node in %s: give the --data of a surviving node", f.dataDir)
	}
	if found.Loss != "" {
		if err := acceptLoss(f.dataDir, found); err != nil {
			return err
		}
	}

	store, err := pebble.Open(f.dataDir, pebble.Options{})
	if err != nil {
		return err
	}
	disks, err := server.OpenDisks(f.dataDir)
	if err != nil {
		return errors.Join(err, store.Close())
	}

	recovery, err := server.ForceNewCluster(survivor, store, disks)
	if err = errors.Join(err, store.Close()); err != nil {
		return err
	}
	if err := forgetLoss(f.dataDir); err != nil {
		return err
	}
	printRecovery(stdout, recovery)
	return nil
}

// printRecovery tells the operator what may be lost, and what to do next.
func printRecovery(w io.Writer, r server.Recovery) {
	id := r.Survivor.ID
	fmt.Fprintf(w, "%s is now the only member of a new cluster. The old cluster's members were: %s.\n\n", id, r.Former)

	fmt.Fprintf(w, "The data reaches revision %d. Any later writes are lost, even if they were acknowledged,\n"+
		"and their revisions will be used again.\n", r.LastIndex)
	if r.Applied < r.LastIndex {
		fmt.Fprintf(w, "The writes after revision %d are kept, although the old cluster may not have committed them.\n",
			r.Applied)
	}

	fmt.Fprintf(w, `
Next:
  1. Stop all other nodes of the old cluster. A majority of them would go on serving the old data.
  2. Start this node without --force-new-cluster, and with --peers %s=%s, or its new address.
  3. Add nodes with --join and new directories.
`, id, r.Survivor.Addr)
}
