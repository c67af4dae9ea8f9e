package runsetup

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/spelling"
	"senkei/internal/base/scenename"
	"senkei/internal/base/usage"
	"senkei/nemesis"
)

// crashPointName matches the names that a hunt gives its crash points.
var crashPointName = regexp.MustCompile(`^(kill|power cut) (before|after) (create|write|sync|truncate|rename|remove) of .`)

// CutCrashPoints removes the names of single crash points from o.Skip, and returns them.
func (o *Options) CutCrashPoints() (names []string) {
	o.Skip = slices.DeleteFunc(o.Skip, func(name string) bool {
		if crashPointName.MatchString(name) {
			names = append(names, name)
		}
		return crashPointName.MatchString(name)
	})
	return names
}

// resolveSkip checks the words of --skip, and replaces them with the names that Senkei prints.
func (o *Options) resolveSkip(kinds nemesis.Table) error {
	if len(o.Skip) > 0 && o.ScheduleFile != "" {
		return usage.Errorf("--skip applies to drawn faults; remove the steps from %s instead", o.ScheduleFile)
	}
	names := kinds.Names()
	for _, scene := range nemesis.Scenes() {
		names = append(names, scenename.Of(scene.Name))
	}
	var skip nemesis.Skip
	for _, word := range o.Skip {
		name := scenename.Of(strings.TrimSpace(word))
		if name == "none" {
			continue
		}
		if kind, err := kinds.KindNames([]string{name}); err == nil && !slices.Contains(names, name) {
			name = kind[0]
		}
		if !slices.Contains(names, name) {
			return unknownSkipError(word, kinds, names)
		}
		skip = append(skip, name)
	}
	o.Skip = skip
	return nil
}

func unknownSkipError(word string, kinds nemesis.Table, names []string) error {
	if crashPointName.MatchString(word) {
		return usage.Errorf("--skip %.60q: only a hunt on real nodes names its crash points; use --skip crash", word)
	}
	near, _, _ := kinds.Meaning(word) // the word may name a variant of a kind
	if !slices.Contains(names, near) {
		near = spelling.Nearest(word, names)
	}
	hint := ""
	if near != "" {
		hint = fmt.Sprintf(" Did you mean %s?", near)
	}
	return usage.Errorf("--skip %.60q is neither a kind of fault nor a scene.%s `senkei faults` lists them.", word, hint)
}
