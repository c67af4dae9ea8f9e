package gocmd

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

// This file keeps the user's Go settings out of the builds of Senkei's own source. Those settings are meant for the
// user's module: its workspace, vendor folder and overlay know nothing of Senkei, and a flag such as -race needs cgo.

// moduleLine identifies Senkei's go.mod.
var moduleLine = regexp.MustCompile(`(?m)^module senkei\r?$`)

// IsSourceRoot reports whether dir is the root of Senkei's source tree, be it a checkout or unpacked. It returns an error
// if dir has no go.mod that can be read.
func IsSourceRoot(dir string) (bool, error) {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	return moduleLine.Match(text), err
}

// ownSettings returns the variables for a go command in the root of Senkei's source. None is empty, because the go
// command would then use the value that "go env -w" has saved. The settings for downloads, caches and the choice of a
// toolchain remain the user's.
func ownSettings() []string {
	return []string{
		"GOWORK=off", "GO111MODULE=on", "GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH,
		"GOFLAGS=" + ownFlags(CacheFlags(), os.Getenv("GOFLAGS")),
	}
}

// machineFlag matches the flags that adapt the go command to a machine, and have no effect on what it builds.
var machineFlag = regexp.MustCompile(`^--?(p=[1-9]\d*|modcacherw(=true)?)$`)

// ownFlags returns the value of GOFLAGS for Senkei's source, given the [CacheFlags] and the user's value.
func ownFlags(cacheFlags []string, userFlags string) string {
	flags := []string{"-buildvcs=false"} // the source may lie in a repository that Git refuses to read
	for _, flag := range cacheFlags {
		switch {
		case !strings.Contains(flag, " "):
			flags = append(flags, flag)
		case !strings.Contains(flag, "'"): // GOFLAGS has quotes, but no escapes
			flags = append(flags, "'"+flag+"'")
		}
	}

	for flag := range strings.FieldsSeq(userFlags) {
		if machineFlag.MatchString(flag) {
			flags = append(flags, flag)
		}
	}
	return strings.Join(flags, " ")
}

// CacheFlags returns the flags of this executable's own build that are part of the keys of Go's build cache. A build
// with these flags reuses the packages that were compiled for this executable, by make or by the go command alone.
func CacheFlags() []string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	var flags []string
	for _, setting := range info.Settings {
		if setting.Key == "-trimpath" || setting.Key == "-gcflags" {
			flags = append(flags, setting.Key+"="+setting.Value)
		}
	}
	return flags
}
