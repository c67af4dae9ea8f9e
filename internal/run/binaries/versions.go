package binaries

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"os/exec"
	"path"
	"regexp"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/base/child"
	"senkei/internal/run/systems"
)

// findVersions returns the versions of those processes of sys whose description asks for one, by their names. A version
// that cannot be found is empty.
func findVersions(ctx context.Context, sys systems.System, runtime string) map[string]string {
	if sys.Description == nil || sys.Layout != nil {
		return nil
	}
	asked := sys.Description.VersionArgs()
	if len(asked) == 0 {
		return nil
	}

	versions := map[string]string{}
	for _, p := range systems.Processes(sys.New(systems.Options{Runtime: runtime})) {
		if args, isAsked := asked[p.Name]; isAsked {
			versions[p.Name] = processVersion(ctx, p, args)
		}
	}
	return versions
}

// processVersion returns the version of the image or binary from which p starts, or "". A binary prints it for args.
func processVersion(ctx context.Context, p cluster.Process, args []string) string {
	if p.Binary == "" {
		return imageTag(p.Image)
	}
	if version := printedVersion(ctx, p.Binary, args); version != "" {
		return version
	}
	return ModuleVersion(p.Binary) // this also works for a binary of another platform
}

// imageTag returns the tag in a reference such as "localhost:5000/etcd:v3.6.6@sha256:0f3c", or "".
func imageTag(image string) string {
	named, _, _ := strings.Cut(image, "@")
	_, tag, _ := strings.Cut(path.Base(named), ":")
	return tag
}

// printTimeout limits the wait for a binary that is asked for its version.
const printTimeout = 10 * time.Second

var dottedNumbers = regexp.MustCompile(`\d+(?:\.\d+)+`)

// printedVersion returns the first version in the output of binary with args. It returns "" if there are no args, or if
// the binary fails.
func printedVersion(ctx context.Context, binary string, args []string) string {
	if len(args) == 0 {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, printTimeout)
	defer cancel()

	var output bytes.Buffer
	cmd := exec.Command(binary, args...)
	cmd.Stdout, cmd.Stderr = &output, &output
	if child.Run(ctx, cmd) != nil {
		return ""
	}
	return dottedNumbers.FindString(output.String())
}

// untagged matches the versions that Go gives to a module without a release.
var untagged = regexp.MustCompile(`^(?:|\(devel\)|v\d+\.0\.0-\d{14}-.*)$`)

// ModuleVersion returns the version of the module that holds the main package of a Go executable, or "" if it has none.
// A module that was replaced by a folder has the version that was required.
func ModuleVersion(executable string) string {
	info, err := buildinfo.ReadFile(executable)
	if err != nil {
		return ""
	}
	if replacement := info.Main.Replace; replacement != nil && !untagged.MatchString(replacement.Version) {
		return replacement.Version
	}
	if untagged.MatchString(info.Main.Version) {
		return ""
	}
	return info.Main.Version
}
