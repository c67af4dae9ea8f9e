package campaignrunner

import (
	"os"
	"path/filepath"

	"senkei/harness/record/rundir"
	"senkei/internal/campaign"
	"senkei/internal/run/usage"
)

// ReadResult reads a result file that was named on the command line. Any error is a usage error.
func ReadResult(path string) (campaign.Result, error) {
	return usage.ReadFile(path, "a result that senkei campaign wrote", campaign.ReadResult)
}

// ReadResults reads result files. A directory stands for all .json files in it.
func ReadResults(paths []string) (all []campaign.Result, err error) {
	for _, path := range paths {
		files := []string{path}
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			files, err = filepath.Glob(filepath.Join(path, "*.json"))
			if err != nil || len(files) == 0 {
				return nil, usage.Errorf("%s: it holds no result", path)
			}
		}
		for _, file := range files {
			r, err := ReadResult(file)
			if err != nil {
				return nil, err
			}
			all = append(all, r)
		}
	}
	return all, nil
}

// WriteCorpus saves one plan for each group of similar findings in r, so that a later campaign can start from
// these plans. Each file in dir is named after its group. Groups that have no shrunk plan, or that involve an
// injected bug, are skipped. If dir is "", WriteCorpus does nothing.
func WriteCorpus(dir string, r campaign.Result) error {
	if dir == "" {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, g := range r.Summary().Groups {
		if len(g.Plan) == 0 || g.Bug != "" {
			continue
		}
		path := filepath.Join(dir, g.Name()+".json")
		if err := rundir.WriteJSON(path, g.Plan); err != nil {
			return err
		}
	}
	return nil
}
