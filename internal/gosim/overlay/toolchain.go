package overlay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"os"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/checkout"
	"senkei/internal/base/gocmd"
)

// toolchains holds a tested version of each Go release that the overlay supports, the oldest first. The Makefile
// reads the next line.
var toolchains = []string{"go1.26.8", "go1.27.3"}

// installation is what "go env" says about the toolchain that builds a module.
type installation struct{ GOROOT, GOMODCACHE, GOVERSION, GOMOD string }

func findGo(ctx context.Context, dir string) (installation, error) {
	var found installation
	text, err := gocmd.Output(gocmd.Command(ctx, dir, "env", "-json", "GOROOT", "GOMODCACHE", "GOVERSION", "GOMOD"))
	if errors.Is(err, gocmd.ErrNotInstalled) {
		return found, refuse("simulating a Go program needs the go command, which is not in PATH; install %s", releases())
	}
	if err != nil {
		return found, fmt.Errorf("find the Go installation: %w", err)
	}
	if err := json.Unmarshal(text, &found); err != nil {
		return found, err
	}
	return found, found.checkVersion()
}

// CheckGo returns a *[Refusal] unless the toolchain that builds the module in dir can be simulated.
func CheckGo(ctx context.Context, dir string) error {
	_, err := findGo(ctx, dir)
	return err
}

// releases names the supported releases, as in "Go 1.26 or 1.27".
func releases() string {
	var numbers []string
	for _, toolchain := range toolchains {
		numbers = append(numbers, strings.TrimPrefix(version.Lang(toolchain), "go"))
	}
	return "Go " + strings.Join(numbers, " or ")
}

// checkVersion refuses a release that the overlay has not been tested with. Even if all anchors match, its runtime may
// have new sources of nondeterminism. It also refuses a toolchain that is too old for the module.
func (in installation) checkVersion() error {
	installed, _, _ := strings.Cut(in.GOVERSION, " ") // experiments may follow
	if !isSupported(installed) {
		return refuse("Senkei simulates programs that are built with %s, not with %s; %s", releases(), installed, in.remedy())
	}
	if version.Compare(installed, in.required()) < 0 {
		return refuse("%s is too old for %s; %s", installed, in.GOMOD, in.remedy())
	}
	return nil
}

func isSupported(goVersion string) bool {
	return slices.ContainsFunc(toolchains, func(tested string) bool { return version.Lang(tested) == version.Lang(goVersion) })
}

var goDirective = regexp.MustCompile(`(?m)^go\s+([\w.]+)`)

// required returns the oldest version that can build the module, or "" if that is unknown.
func (in installation) required() string {
	module, _ := os.ReadFile(in.GOMOD) // there may be none
	match := goDirective.FindSubmatch(module)
	if match == nil {
		return ""
	}
	return "go" + string(match[1])
}

// remedy says how to build the module with a supported toolchain.
func (in installation) remedy() string {
	newest := toolchains[len(toolchains)-1]
	if required := in.required(); version.Compare(required, newest) > 0 {
		if !isSupported(required) {
			return fmt.Sprintf("the module requires %s, so use a version of the store that builds with GOTOOLCHAIN=%s",
				required, newest)
		}
		newest = required
	}
	if version.IsValid(in.GOVERSION) && version.Compare(in.GOVERSION, "go1.21") < 0 { // it cannot download a toolchain
		return "install " + newest
	}
	return "set GOTOOLCHAIN=" + newest + ", which the go command then downloads"
}

// isDownloaded reports whether the toolchain is in the module cache, where the go command allows no overlay.
func (in installation) isDownloaded() bool {
	return checkout.Contains(in.GOMODCACHE, in.GOROOT)
}
