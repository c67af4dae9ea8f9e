package reproduce

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"senkei"
	"senkei/harness"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/compose"
)

// SystemFolder is the folder of a bundle that holds the description and its files. Beside the run's own files, their
// names could clash.
const SystemFolder = "system"

// Parts lists the files that [Bundle] copies into a run directory. Each file is given by its path on this
// machine.
type Parts struct {
	Binaries []string          // Senkei's executables, including the reference node
	Nodes    int               // size of the reference cluster; 0 for any other store
	System   string            // the store's description file; empty for a built-in one
	Beside   []string          // the files that it needs, relative to its folder
	Programs map[string]string // the store's executables that the user supplied, by process name
	Upgrades map[string]string // other versions of those executables
}

// Bundle makes a run directory self-contained, so that the failure can be reproduced on another machine. It
// adds the binaries, and a script called reproduce.sh that replays the run. If the run tested Senkei's own
// Raft node, Bundle also adds a Dockerfile and a compose file.
func Bundle(dir harness.Dir, p Parts) error {
	in := func(name ...string) string { return filepath.Join(append([]string{string(dir)}, name...)...) }
	copies := map[string]string{} // target path to source path
	args := ""
	for _, path := range p.Binaries {
		copies[in("bin", filepath.Base(path))] = path
	}
	if p.System != "" {
		folder, name := filepath.Split(p.System)
		args += ` --system "$here"/` + textfmt.ShellQuote(SystemFolder+"/"+name)
		copies[in(SystemFolder, name)] = p.System
		for _, name := range p.Beside {
			copies[in(SystemFolder, name)] = filepath.Join(folder, name)
		}
	}
	for _, process := range slices.Sorted(maps.Keys(p.Programs)) {
		args += fmt.Sprintf(` --binary "%s=$here/bin/%[1]s"`, process)
		copies[in("bin", process)] = p.Programs[process]
	}
	for _, process := range slices.Sorted(maps.Keys(p.Upgrades)) {
		args += fmt.Sprintf(` --upgrade "%s=$here/bin/%[1]s-upgrade"`, process)
		copies[in("bin", process+"-upgrade")] = p.Upgrades[process]
	}
	for to, from := range copies {
		if err := copyExecutable(from, to); err != nil {
			return err
		}
	}
	if err := writeText(in("reproduce.sh"), fmt.Sprintf(script, args)); err != nil {
		return err
	}
	if err := os.Chmod(in("reproduce.sh"), 0o755); err != nil || p.Nodes == 0 {
		return err
	}
	if err := writeText(in("Dockerfile"), senkei.Dockerfile); err != nil {
		return err
	}
	return output.WriteFile(in("docker-compose.yml"), func(w io.Writer) error { return compose.Write(w, p.Nodes) })
}

const script = `#!/bin/sh
# Starts the nodes, does again what clients and faults did in this run, and says how often the
# violation came back. Arguments are those of senkei replay, such as --tries 20 or --runtime local.
# schedule.yaml has the faults, history.jsonl what clients did and saw, report.html explains it.
here=$(cd "$(dirname "$0")" && pwd)
exec "$here/bin/senkei" replay "$here" --results "${TMPDIR:-/tmp}/senkei-reproduced"%s "$@"
`

func writeText(path, text string) error {
	return output.WriteFile(path, func(w io.Writer) error { _, err := io.WriteString(w, text); return err })
}

// copyExecutable copies a file and makes the copy executable. It creates the folders that the copy needs.
func copyExecutable(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	in, err := os.Open(from)
	if err != nil {
		return fmt.Errorf("bundle %s: %w", from, err)
	}
	defer in.Close()
	if err := output.WriteFile(to, func(w io.Writer) error { _, err := io.Copy(w, in); return err }); err != nil {
		return err
	}
	return os.Chmod(to, 0o755)
}
