package gocmd

import (
	"context"
	"regexp"
	"strings"
)

// The go command obeys only its last flag -tags. So a build that has tags of its own must repeat the user's.

// Tags returns the user's build tags, from GOFLAGS or "go env -w", followed by those in the comma-separated list more.
func Tags(ctx context.Context, dir, more string) []string {
	return withoutCgoTags(ctx, dir, tagsIn(UserFlags(ctx, dir), more))
}

// TagsVariable returns a setting of GOFLAGS that adds the comma-separated tags to the user's.
func TagsVariable(ctx context.Context, dir, more string) string {
	flags := UserFlags(ctx, dir)
	return "GOFLAGS=" + flags + " -tags=" + strings.Join(withoutCgoTags(ctx, dir, tagsIn(flags, more)), ",")
}

// UserFlags returns the user's GOFLAGS, from the environment or "go env -w".
func UserFlags(ctx context.Context, dir string) string {
	flags, _ := Command(ctx, dir, "env", "GOFLAGS").Output() // if this fails, so does the build
	return strings.TrimSpace(string(flags))
}

// tagsFlag matches -tags=a,b and, in quotes, the older form with spaces.
var tagsFlag = regexp.MustCompile(`(?:^|\s)(?:--?tags=(\S*)|["']--?tags=([^"']*))`)

func tagsIn(flags, more string) []string {
	var last string
	for _, match := range tagsFlag.FindAllStringSubmatch(flags, -1) {
		last = match[1] + match[2]
	}
	return strings.FieldsFunc(last+","+more, func(r rune) bool { return strings.ContainsRune(`, "'`, r) })
}
