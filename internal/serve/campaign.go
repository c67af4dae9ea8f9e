package serve

import (
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"senkei/internal/campaign"
	"senkei/internal/campaign/wall"
)

// campaignsDir is the subdirectory in which "senkei campaign run" saves campaigns.
const campaignsDir = "campaigns"

// campaignNames returns the names of the saved campaigns.
func (s *Store) campaignNames() (names []string) {
	folders, _ := fs.ReadDir(s.root.FS(), campaignsDir) // a missing directory means no campaigns
	for _, f := range folders {
		if f.IsDir() {
			names = append(names, f.Name())
		}
	}
	return names
}

// serveCampaign serves the results of a campaign, which is a large set of test runs that is split into
// independent shards. It merges the results of the shards that have finished. The page reloads itself until
// all shards have finished.
func (s *Store) serveCampaign(w http.ResponseWriter, r *http.Request) {
	all, err := s.mergeShards(r.PathValue("name"))
	if err != nil {
		if !slices.Contains(s.campaignNames(), r.PathValue("name")) {
			serveError(w, http.StatusNotFound, "No such campaign", "It may have been moved or deleted.")
			return
		}
		w.Header().Set("Refresh", "5")
		serveError(w, http.StatusOK, r.PathValue("name"),
			"No shard of this campaign has finished yet. If it was interrupted, run the same senkei campaign run command again: it continues from here.")
		return
	}
	if len(all.Done) < all.Shards {
		w.Header().Set("Refresh", "5")
	}
	w.Header().Set("Content-Security-Policy", "frame-ancestors 'none'") // the page sets the rest of its policy itself
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	page := wall.Wall{Results: []campaign.Result{all}, Links: s.links}
	if err := page.Write(w); err != nil {
		panic(http.ErrAbortHandler) // the browser went away
	}
}

// mergeShards merges the shard results in the named campaign's directory. It skips unreadable files.
//
// Results can be merged only if they have the same campaign ID and version. If they differ, the most recently
// started shard decides: results with another ID or version are ignored.
func (s *Store) mergeShards(name string) (campaign.Result, error) {
	dir := path.Join(campaignsDir, name, "shards")
	if !fs.ValidPath(dir) || strings.Contains(name, "/") {
		return campaign.Result{}, fs.ErrNotExist
	}
	files, err := fs.ReadDir(s.root.FS(), dir)
	if err != nil {
		return campaign.Result{}, err
	}
	var latest campaign.Result
	var all []campaign.Result
	for _, f := range files {
		r, err := s.readShard(path.Join(dir, f.Name()))
		if err != nil {
			continue
		}
		if len(latest.Done) == 0 || r.Done[0].Began.After(latest.Done[0].Began) {
			latest = r
		}
		all = append(all, r)
	}
	return campaign.Merge(slices.DeleteFunc(all,
		func(r campaign.Result) bool { return r.ID != latest.ID || r.Version != latest.Version })...)
}

func (s *Store) readShard(name string) (campaign.Result, error) {
	text, err := s.readFile(name, campaign.ShardBytesMax+1)
	if err != nil {
		return campaign.Result{}, err
	}
	return campaign.ReadShard(text)
}

// links returns a link to the saved run that demonstrates g, a group of equivalent failures in a campaign. It
// returns nil if that run is not in the output directory.
func (s *Store) links(g campaign.Group) []wall.Link {
	_, below, found := strings.Cut("/"+g.Kept, "/"+campaignsDir+"/")
	if run, err := s.Run(path.Join(campaignsDir, below)); found && err == nil {
		return []wall.Link{{Name: "The run that shows it", Address: "/run/" + (&url.URL{Path: run.Path}).EscapedPath()}}
	}
	return nil
}
