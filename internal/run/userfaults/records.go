package userfaults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/owner"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/redact"
)

// record says how to heal a fault that may be in force. Each record is one JSON file in the user's records directory.
// "senkei heal" runs the commands in these files, so the directory and each file must pass checkPrivate before they are
// trusted.
//
// A record outlives its run, and a later version of Senkei may read it, so the JSON names must not change.
type record struct {
	Run      string                `json:"run"`
	Owner    string                `json:"owner"` // see owner.Self
	Fault    string                `json:"fault"` // for display, such as "pause db1"
	Commands cluster.FaultCommands `json:"commands"`
	// SecretSources names the environment variables to mask in the commands' output.
	SecretSources []string `json:"secret_sources,omitempty"`

	path string
}

const recordSuffix = ".json"

// recordsDir returns the directory that holds this user's records of unhealed faults. It is not in the
// temporary directory, because the records must survive a reboot: a fault on another machine is still in
// force afterwards.
func recordsDir() (string, error) {
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("%w: set XDG_STATE_HOME to a folder for the records of faults", err)
		}
		state = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(state, "senkei", "faults"), nil
}

// openRecords opens the records directory, provided that only this user can change it.
func openRecords(dir string) (*os.Root, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	info, err := root.Stat(".")
	if err == nil {
		err = checkPrivate(info)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s is not trusted: %w", dir, err), root.Close())
	}
	return root, nil
}

// write stores r in a new file. When it returns nil, the file is complete and durable.
func (r *record) write() error {
	dir, err := recordsDir()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	root, err := openRecords(dir) // otherwise Heal would ignore the record
	if err != nil {
		return err
	}
	defer root.Close()
	file, err := os.CreateTemp(dir, r.Run+"-*")
	if err != nil {
		return err
	}
	r.path = file.Name() + recordSuffix
	err = errors.Join(json.NewEncoder(file).Encode(r), file.Sync(), file.Close())
	if err == nil {
		err = os.Rename(file.Name(), r.path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return errors.Join(syncDir(dir), syncDir(filepath.Dir(dir)))
}

// remove deletes the record's file.
func (r *record) remove() error {
	if err := os.Remove(r.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// readRecords returns the records that can be trusted. Its error names each record that cannot be trusted.
func readRecords() (all []record, err error) {
	dir, err := recordsDir()
	if err != nil {
		return nil, nil // without a directory, no record can have been written
	}
	root, err := openRecords(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer root.Close()
	entries, err := fs.ReadDir(root.FS(), ".")
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), recordSuffix) {
			continue // the record was never completed, so its fault was not injected
		}
		r := record{path: filepath.Join(dir, entry.Name())}
		switch failure := r.read(root, entry.Name()); {
		case failure == nil:
			all = append(all, r)
		case !errors.Is(failure, fs.ErrNotExist): // a missing record means that its run has just healed the fault
			err = errors.Join(err, fmt.Errorf("%s is not trusted: %w", r.path, failure))
		}
	}
	return all, err
}

func (r *record) read(root *os.Root, name string) error {
	info, err := root.Lstat(name)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New("it is not a regular file")
	}
	if err := checkPrivate(info); err != nil {
		return err
	}
	text, err := root.ReadFile(name)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, r); err != nil || len(r.Commands.Heal) == 0 {
		return errors.New("it is not the record of a fault")
	}
	return nil
}

// Heal heals the recorded faults that earlier runs have left behind. It touches only the runs that judge
// considers to be over. It logs each fault that it heals, and returns how many it healed.
//
// If a fault cannot be healed, its record is normally kept for another attempt. The exception is when the
// user has declared the run to be over (judge.Over). The record is then deleted anyway, and the error tells
// the user to heal the fault by hand.
func Heal(ctx context.Context, judge *owner.Reaper, log func(string)) (healed int, err error) {
	records, err := readRecords()
	for _, r := range records {
		if !judge.Condemns(r.Run, r.Owner) {
			continue
		}
		failure := runner{secrets: redact.FromEnvironment(r.SecretSources)}.heal(ctx, r.Commands)
		switch {
		case failure == nil:
			healed++
			log(fmt.Sprintf("healed %s of run %s", r.Fault, r.Run))
			failure = r.remove()
		case judge.Over && ctx.Err() == nil:
			failure = errors.Join(fmt.Errorf("%w; it is now forgotten, so heal it by hand", failure), r.remove())
		default:
			failure = fmt.Errorf("%w; to try once more and then forget it, run `%s`",
				failure, cmdline.Senkei("heal", r.Run))
		}
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("heal %s of run %s: %w", r.Fault, r.Run, failure))
		}
	}
	return healed, err
}

// Abandoned returns the faults, such as "pause db1", that a finished or crashed run may have left unhealed.
// If it cannot tell whether a run is still alive, it includes that run's faults.
func Abandoned() (faults []string) {
	records, _ := readRecords() // the error lists untrusted records, which the Heal function reports
	for _, r := range records {
		if !errors.Is(owner.Gone(r.Owner), owner.ErrRuns) {
			faults = append(faults, r.Fault)
		}
	}
	return faults
}

// Held reports whether this process has recorded a fault that it has not healed yet.
func Held() bool {
	records, _ := readRecords() // this process writes no untrusted records
	return slices.ContainsFunc(records, func(r record) bool { return r.Owner == owner.Self() })
}
