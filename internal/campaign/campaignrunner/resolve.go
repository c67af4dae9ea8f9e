package campaignrunner

import (
	"bytes"
	"os"
	"path/filepath"

	"senkei/internal/campaign"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
)

// Resolve returns c with its file patterns expanded. It reads the files that match c.Corpus into c.Plans, and
// replaces the patterns in c.Histories.Files by the matching paths. Patterns are relative to dir, the
// directory of the campaign file.
func Resolve(c campaign.Campaign, dir string) (campaign.Campaign, error) {
	glob := func(patterns []string) (all []string, err error) {
		for _, pattern := range patterns {
			if !filepath.IsAbs(pattern) {
				pattern = filepath.Join(dir, pattern)
			}
			found, err := filepath.Glob(pattern)
			if err != nil || len(found) == 0 {
				return nil, usage.Errorf("no file matches %s", pattern)
			}
			all = append(all, found...)
		}
		return all, nil
	}
	corpus, err := glob(c.Corpus)
	if err != nil {
		return c, err
	}
	for _, file := range corpus {
		text, err := os.ReadFile(file)
		if err != nil {
			return c, err
		}
		if _, err := simulation.ReadFailure(bytes.NewReader(text)); err != nil {
			return c, usage.Errorf("%s: %w", file, err)
		}
		c.Plans = append(c.Plans, string(text))
	}
	c.Corpus = nil
	if h := c.Histories; h != nil {
		expanded := *h
		expanded.Files, err = glob(h.Files)
		if err != nil {
			return c, err
		}
		c.Histories = &expanded
	}
	return c, nil
}
