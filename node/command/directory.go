package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"senkei/node/internal/pebbledir"
	"senkei/node/server"
)

// lossFileName is the file that holds [pebbledir.Inspection.Loss] while --force-new-cluster works on a directory that has
// lost writes. Opening the storage removes all other signs of the loss, and the recovery may fail after that.
const lossFileName = "lost-writes"

// checkWhole returns an error if a data directory has lost writes. Its node has forgotten votes and entries, yet its
// peers would recognize the disk's name and trust it. checkWhole changes nothing, so it refuses every later start too.
func checkWhole(dir string) error {
	found, err := pebbledir.Inspect(dir, nil)
	if err != nil {
		return err
	}
	if found.Loss != "" {
		return lostLogError(dir, found.Loss, found)
	}
	if loss, err := os.ReadFile(filepath.Join(dir, lossFileName)); err == nil {
		return fmt.Errorf("the directory %s has lost its log, or a part of it: --force-new-cluster found that %s, "+
			"and did not finish; run it again, or replace this server by a new one", dir, loss)
	}

	if _, err := os.Stat(filepath.Join(dir, "disks.json")); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	disks, err := server.OpenDisks(dir)
	if err != nil {
		return err
	}

	// The server would refuse too, but only after the storage has numbered its files anew. If the operator then copied
	// the good directory into this one, the empty database would look like the newer of the two.
	if disks.DataLoss != "" {
		return errors.New(disks.DataLoss)
	}

	// The storage gets its first write before the directory gets an identity, even on a node that has yet to join.
	if found.Blank && disks.CheckUnused() != nil {
		return lostLogError(dir, "its disks.json is that of a member, but its database is missing or empty", found)
	}
	return nil
}

// lostLogError returns the refusal for a directory that has lost writes.
func lostLogError(dir, cause string, found pebbledir.Inspection) error {
	remedy := "bring the missing files back, or replace this server by a new one"
	if !found.Blank {
		remedy += "; if no other server has the data, --force-new-cluster keeps what is left"
	}
	return fmt.Errorf("the directory %s has lost its log, or a part of it: %s; %s", dir, cause, remedy)
}

// acceptLoss prepares a directory that has lost writes for --force-new-cluster. It deletes nothing.
func acceptLoss(dir string, found pebbledir.Inspection) error {
	// The file need not be synced: only its name matters, and Pebble syncs the directory with its first change.
	if err := os.WriteFile(filepath.Join(dir, lossFileName), []byte(found.Loss), 0o644); err != nil {
		_ = forgetLoss(dir) // the other signs are still there, and the missing files may yet come back
		return fmt.Errorf("record the loss of writes: %w", err)
	}
	for _, path := range found.Orphans {
		if err := os.Rename(path, path+".orphan"); err != nil {
			return fmt.Errorf("set aside the writes after the lost ones: %w", err)
		}
	}
	return nil
}

// forgetLoss removes the record of [acceptLoss], if there is one.
func forgetLoss(dir string) error {
	err := os.Remove(filepath.Join(dir, lossFileName))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}
