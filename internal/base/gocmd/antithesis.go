package gocmd

import (
	"context"
	"runtime/debug"
	"slices"
	"strings"
)

// The Antithesis SDK, and the build tag that turns on the assertions of its versions named "default-no-op".
const (
	antithesisModule = "github.com/antithesishq/antithesis-sdk-go"
	antithesisTag    = "enable_antithesis_sdk"
)

// withoutCgoTags removes the tag of the Antithesis SDK if the module in dir has a version that would then need cgo. So
// one description serves all versions of a store.
func withoutCgoTags(ctx context.Context, dir string, tags []string) []string {
	if !slices.Contains(tags, antithesisTag) {
		return tags
	}
	version, _ := Command(ctx, dir, "list", "-m", "-f", "{{.Version}}", antithesisModule).Output() // empty without the SDK
	if !strings.HasPrefix(string(version), "v0.4.") {
		return tags
	}
	return slices.DeleteFunc(tags, func(tag string) bool { return tag == antithesisTag })
}

// HasAssertions reports whether a program contains the Antithesis SDK, and was built with its tag.
func HasAssertions(program *debug.BuildInfo) bool {
	isSDK := func(m *debug.Module) bool { return m.Path == antithesisModule }
	hasTag := func(s debug.BuildSetting) bool {
		return s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), antithesisTag)
	}
	return slices.ContainsFunc(program.Deps, isSDK) && slices.ContainsFunc(program.Settings, hasTag)
}
