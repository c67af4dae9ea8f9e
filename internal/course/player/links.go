package player

import (
	"bytes"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"senkei/internal/campaign"
	"senkei/internal/campaign/wall"
	"senkei/internal/course/play"
	"senkei/internal/sim/simulation"
)

// Fragment returns the end of an address that opens the player with the given bug and saved run. Either may be left out,
// and without both the fragment is empty.
func Fragment(bug string, saved *play.Saved) (string, error) {
	var parts []string
	if bug != "" {
		parts = append(parts, "bug="+bug)
	}
	if saved != nil {
		packed, err := play.Pack(*saved)
		if err != nil {
			return "", err
		}
		parts = append(parts, "s="+packed)
	}

	if len(parts) == 0 {
		return "", nil
	}
	return "#" + strings.Join(parts, "&"), nil
}

// FindingLinks returns the links that "senkei campaign wall" shows for g, a group of similar failures. There
// are up to two:
//
//   - The report of a failed run, if it exists on this machine. This link is relative to "from", the
//     directory of the page being written.
//   - The failed simulation in the web page of "senkei play", whose address is player.
func FindingLinks(g campaign.Group, from, player string) (all []wall.Link) {
	path := filepath.Join(g.Kept, "report.html")
	if info, err := os.Stat(path); g.Kept != "" && err == nil && info.Mode().IsRegular() {
		if beside, err := relativeURL(from, path); err == nil {
			all = append(all, wall.Link{Name: "The report of a run that shows it", Address: beside})
		}
	}

	failure, err := simulation.ReadFailure(bytes.NewReader(g.Plan))
	if err != nil {
		return all
	}
	packed, err := play.Pack(play.Saved{Bug: failure.Bug, Plan: failure.Plan})
	if err != nil {
		return all
	}
	return append(all, wall.Link{
		Name:    "Watch it in the player",
		Address: player + "#" + url.Values{"bug": {failure.Bug}, "s": {packed}}.Encode(),
	})
}

// relativeURL returns a relative URL that leads from the directory "from" to the file at path.
func relativeURL(from, path string) (string, error) {
	from, err1 := filepath.Abs(from)
	path, err2 := filepath.Abs(path)
	beside, err3 := filepath.Rel(from, path)
	return (&url.URL{Path: filepath.ToSlash(beside)}).EscapedPath(), errors.Join(err1, err2, err3)
}
