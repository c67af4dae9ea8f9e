package campaignrunner

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"senkei/harness/record/signature"
	"senkei/internal/campaign"
	"senkei/internal/run/tally"
)

// Session is one attempt to run a share of a campaign, on this machine or elsewhere. A later session in the same
// directory continues where it stopped.
type Session struct {
	Campaign campaign.Campaign
	Version  string // Senkei's version; the results of others are not reused
	Dir      Dir
	Shards   []campaign.Shard // those of the share
}

// NewSession creates the directory of a session. If dir is empty, that is the [DefaultDir].
func NewSession(c campaign.Campaign, version string, dir Dir, share campaign.Share) (Session, error) {
	if dir == "" {
		dir = DefaultDir(c)
	}
	shards := slices.DeleteFunc(c.Shards(), func(s campaign.Shard) bool { return !share.Has(s.Number) })
	return Session{Campaign: c, Version: version, Dir: dir, Shards: shards}, dir.Create(c)
}

// Conclusion is the merged result of a session.
type Conclusion struct {
	Result  campaign.Result
	Tally   *tally.Tally
	SavedAs string // the path of the file that holds Result; empty if the session ended early
}

// Conclude merges the results of the shards, and saves them if the session has run to its end. failure is the error that
// ended it early, or nil.
//
// The error is the one with which the command should fail, after it has reported the conclusion. The conclusion is nil
// if there is nothing to report.
func (s Session) Conclude(
	ctx context.Context, results []campaign.Result, failure error, known signature.Known,
) (*Conclusion, error) {
	interrupted := failure != nil && ctx.Err() != nil
	if failure != nil && !interrupted && len(results) == 0 {
		return nil, failure
	}

	// The empty result names the campaign even if no shard has ended.
	merged, err := campaign.Merge(append(results, campaign.NewResult(s.Campaign, s.Version))...)
	if err != nil {
		return nil, err
	}
	c := &Conclusion{Result: merged, Tally: merged.Tally(known, len(s.Shards)-len(merged.Done))}

	if interrupted {
		c.Tally.AddGap("the campaign was interrupted. To continue, repeat the command.")
		return c, nil
	}
	if failure == nil {
		failure = s.Dir.Write(ResultFile, merged)
	}
	if failure == nil {
		c.SavedAs = filepath.Join(string(s.Dir), ResultFile)
	}
	return c, c.Tally.Abort(failure)
}

// Collector stores the results of a session whose shards run on other machines.
type Collector struct {
	dir  Dir
	done map[int]campaign.Result // by the shard's number
}

// Collect returns a collector that starts with the stored results of s, and the numbers of the shards that have none.
// Unlike a [Runner], it cannot tell whether the programs under test have changed since.
func (s Session) Collect() (_ *Collector, missing campaign.Numbers, _ error) {
	c := &Collector{dir: s.Dir, done: map[int]campaign.Result{}}
	want := campaign.NewResult(s.Campaign, s.Version)
	for _, shard := range s.Shards {
		r, err := s.Dir.Read(FileName(shard.Number), want)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			missing = append(missing, shard.Number)
		case err != nil:
			return nil, nil, err
		default:
			c.done[shard.Number] = r
		}
	}
	return c, missing, nil
}

// Add stores the result of one shard, and reports whether it is that shard's first.
func (c *Collector) Add(r campaign.Result) (isFirst bool, err error) {
	number := r.Done[0].Number

	// A shard may be run twice. Merging keeps both outcomes, so that a conflict between them shows.
	earlier, isRepeated := c.done[number]
	if isRepeated {
		r, err = campaign.Merge(earlier, r)
		if err != nil {
			return false, err
		}
	}

	c.done[number] = r
	return !isRepeated, c.dir.Write(FileName(number), r)
}

// Results returns one result for each shard that has any, in no particular order.
func (c *Collector) Results() []campaign.Result { return slices.Collect(maps.Values(c.done)) }
