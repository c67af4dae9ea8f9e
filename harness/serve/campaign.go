package serve

import (
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"senkei/harness/campaign"
	"senkei/harness/campaign/wall"
)

// campaignsDir is where senkei campaign run keeps them, below the store.
const campaignsDir = "campaigns"

// campaigns are the names of those in the store.
func (s *Store) campaigns() (names []string) {
	folders, _ := fs.ReadDir(s.root.FS(), campaignsDir) // no folder, no campaigns
	for _, f := range folders {
		if f.IsDir() {
			names = append(names, f.Name())
		}
	}
	return names
}

// campaign shows the shards of a campaign that have ended, and shows them again while some are
// missing.
func (s *Store) campaign(w http.ResponseWriter, r *http.Request) {
	all, err := s.shards(r.PathValue("name"))
	if err != nil {
		if !slices.Contains(s.campaigns(), r.PathValue("name")) {
			fail(w, http.StatusNotFound, "No such campaign", "It may have been moved or deleted.")
			return
		}
		w.Header().Set("Refresh", "5")
		fail(w, http.StatusOK, r.PathValue("name"), "No shard of this campaign has finished yet. If it was interrupted, run the same senkei campaign run command again: it continues from here.")
		return
	}
	if len(all.Done) < all.Shards {
		w.Header().Set("Refresh", "5")
	}
	w.Header().Set("Content-Security-Policy", "frame-ancestors 'none'") // the page itself says the rest
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	page := wall.Wall{Results: []campaign.Result{all}, Links: s.links}
	if err := page.Write(w); err != nil {
		panic(http.ErrAbortHandler) // the browser went away
	}
}

// shards merges the results in a campaign's folder. It skips results of an earlier version, and files that are
// not results.
func (s *Store) shards(name string) (campaign.Result, error) {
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
		r, err := s.shard(path.Join(dir, f.Name()))
		if err != nil {
			continue
		}
		if len(latest.Done) == 0 || r.Done[0].Began.After(latest.Done[0].Began) {
			latest = r
		}
		all = append(all, r)
	}
	return campaign.Merge(slices.DeleteFunc(all, func(r campaign.Result) bool { return r.ID != latest.ID || r.Version != latest.Version })...)
}

func (s *Store) shard(name string) (campaign.Result, error) {
	text, err := s.readFile(name, campaign.ShardBytesMax+1)
	if err != nil {
		return campaign.Result{}, err
	}
	return campaign.ReadShard(text)
}

// links leads to the run that shows a finding, where the store has it.
func (s *Store) links(g campaign.Group) []wall.Link {
	_, below, found := strings.Cut("/"+g.Kept, "/"+campaignsDir+"/")
	if run, err := s.Run(path.Join(campaignsDir, below)); found && err == nil {
		return []wall.Link{{Name: "The run that shows it", Address: "/run/" + (&url.URL{Path: run.Path}).EscapedPath()}}
	}
	return nil
}
