package live

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"senkei/history"
)

// This file prepares the data directories of nodes that keep them on this machine.

// WriteFiles writes the initial files of node n to its data directory. On a fault-injecting disk they count as synced,
// because the node is not responsible for them.
func (d Disks) WriteFiles(n history.NodeID, dir string, files map[string]string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for name, content := range files {
		err := errors.Join(root.MkdirAll(filepath.Dir(name), 0o755), root.WriteFile(name, []byte(content), 0o644))
		if err != nil {
			return fmt.Errorf("write its files: %w", err)
		}
	}
	if disk := d[n]; disk != nil {
		return disk.Settle()
	}
	return nil
}

// Wipe deletes the data of the stopped node n, which is in dir. No power cut brings it back.
func (d Disks) Wipe(n history.NodeID, dir string) error {
	if disk := d[n]; disk != nil {
		return disk.Wipe()
	}
	return EmptyDir(dir)
}

// EmptyDir removes all that a directory holds. The directory itself stays, with its owner and its permissions.
func EmptyDir(dir string) error {
	// The node may have replaced its directory by a link to files that are not ours.
	if info, err := os.Lstat(dir); err == nil && !info.IsDir() {
		return fmt.Errorf("%s is no longer a directory", dir)
	}

	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
	}
	return err
}
