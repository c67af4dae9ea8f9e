package campaignrunner

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"senkei/harness/record/rundir"
	"senkei/internal/base/checkout"
	"senkei/internal/base/output"
	"senkei/internal/campaign"
	"senkei/internal/run/usage"
)

// Dir is the directory in which a campaign's output is stored. It holds campaign.yaml, a result file for each
// shard, and the saved runs that show the failures found.
type Dir string

const (
	// ResultFile is the name of the merged result in a [Dir].
	ResultFile = "result.json"
	// ResultMark is the text with which every result file starts. It must match the first JSON fields of
	// campaign.Result. A file that lacks it is never replaced.
	ResultMark = `{"format":1,"campaign":`
)

// DefaultDir returns the default directory of a campaign, store/campaigns/NAME. If that directory holds a
// different version of the campaign, DefaultDir appends part of the campaign's ID to the name. Editing a
// campaign therefore does not overwrite its earlier results.
func DefaultDir(c campaign.Campaign) Dir {
	dir := Dir(filepath.Join(checkout.ResultsDir(), "campaigns", c.Name))
	if dir.holdsOther(c) {
		dir += Dir("-" + c.ID()[:8])
	}
	return dir
}

// holdsOther reports whether the directory already holds a campaign other than c. An unreadable campaign file counts as
// a different campaign.
func (d Dir) holdsOther(c campaign.Campaign) bool {
	before, err := rundir.ReadFile(filepath.Join(string(d), "campaign.yaml"), campaign.Read)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	return err != nil || before.ID() != c.ID()
}

// Create creates the directory, or reuses it if it belongs to the same campaign.
func (d Dir) Create(c campaign.Campaign) error {
	if d.holdsOther(c) {
		return usage.Errorf("%s holds another campaign, or this one before it was edited: "+
			"name another folder with --results", string(d))
	}
	if err := os.MkdirAll(filepath.Join(string(d), "shards"), 0o755); err != nil {
		return err
	}
	result := output.File{Flag: "--results", Path: filepath.Join(string(d), ResultFile), Mark: ResultMark}
	if err := result.Validate(); err != nil {
		return usage.Wrap(err)
	}

	path := filepath.Join(string(d), "campaign.yaml")
	if _, err := os.Stat(path); err == nil {
		return nil // it holds this campaign, and may be the user's original, with comments
	}
	return output.WriteFile(path, func(w io.Writer) error {
		_, err := w.Write(c.Text())
		return err
	})
}

// Write saves a result under a name that is relative to the directory.
func (d Dir) Write(name string, r campaign.Result) error {
	return output.WriteFile(filepath.Join(string(d), name), r.Write)
}

// Read loads the result that was saved under the given name. It returns fs.ErrNotExist if the file is
// missing, or if the result's ID or Version differs from the one in want.
func (d Dir) Read(name string, want campaign.Result) (campaign.Result, error) {
	path := filepath.Join(string(d), name)
	if _, err := os.Stat(path); err != nil {
		return campaign.Result{}, err
	}
	r, err := usage.ReadFile(path, "a result that senkei campaign wrote", campaign.ReadResult)
	if err != nil {
		return r, err
	}
	if r.ID != want.ID || r.Version != want.Version {
		return r, fs.ErrNotExist
	}
	return r, nil
}

// FileName returns the name of a shard's result within a Dir.
func FileName(number int) string { return filepath.Join("shards", fmt.Sprintf("%06d.json", number)) }
