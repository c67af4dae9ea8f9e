package main

import (
	"cmp"
	"runtime/debug"
	"strings"

	module "senkei"
	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/run/binaries"
	"senkei/node/bugs"
)

// version is the commit that this binary was built from. "make build" sets it.
var version = "devel"

// builtWith is the name of the bug that was compiled into this binary's node, or "" in a normal build.
// bugs.Build sets it through the linker.
//
// The special value bugs.Every means that all injectable bugs are compiled in, so that the command line can
// activate any one of them.
var builtWith string

func init() {
	cli.Version = versionText()
	cli.CampaignVersion = version
	binaries.HasAllBugs = builtWith == bugs.Every
	if builtWith == "" { // otherwise the embedded files are the patched ones
		binaries.EmbeddedSource = module.Source
	}
}

// versionText returns the version set by "make build", falling back to Go's build information.
func versionText() string {
	info, known := debug.ReadBuildInfo()
	if version != "devel" || !known {
		return version
	}
	return versionOfBuild(info)
}

// versionOfBuild returns the commit or the module version that an executable was built from, or else "devel".
func versionOfBuild(info *debug.BuildInfo) string {
	var commit, changed string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = "-dirty"
		}
	}
	if commit != "" {
		return commit + changed
	}

	// An install from a git URL requires v0.0.0, whatever it fetches. The replacement has the real version.
	fetched := cmp.Or(info.Main.Replace, &info.Main)
	return cmp.Or(strings.Trim(fetched.Version, "()"), "devel")
}
