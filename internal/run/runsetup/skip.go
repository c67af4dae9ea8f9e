package runsetup

import (
	"fmt"
	"slices"
	"strings"

	"senkei/internal/base/spelling"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/nemesis/schedulefile"
)

// resolveSkip checks the words of --skip, and replaces them with the names that Senkei prints.
func (o *Options) resolveSkip(kinds nemesis.Table) error {
	if len(o.Skip) > 0 && o.ScheduleFile != "" {
		return usage.Errorf("--skip applies to drawn faults; remove the steps from %s instead", o.ScheduleFile)
	}

	var skip nemesis.Skip
	for _, word := range rejoinSceneNames(o.Skip, kinds) {
		if strings.TrimSpace(word) == "none" {
			continue
		}
		name, ok := findSkipName(strings.TrimSpace(word), kinds)
		if !ok {
			return unknownSkipError(word, kinds)
		}
		skip = append(skip, name)
	}
	o.Skip = skip
	return nil
}

// rejoinSceneNames undoes the flag's split at a comma that is part of a scene's name, as in "kill after rename of log,
// without a restart".
func rejoinSceneNames(words []string, kinds nemesis.Table) (joined []string) {
	for _, word := range words {
		if last := len(joined) - 1; last >= 0 {
			whole := strings.TrimSpace(joined[last]) + ", " + strings.TrimSpace(word)
			if _, isScene := scenes.Find(kinds, whole); isScene {
				joined[last] = whole
				continue
			}
		}
		joined = append(joined, word)
	}
	return joined
}

// findSkipName returns the name that Senkei prints for a kind of fault or a scene.
func findSkipName(word string, kinds nemesis.Table) (name string, ok bool) {
	if slices.Contains(kinds.Names(), word) {
		return word, true
	}
	if _, isScene := scenes.Find(kinds, word); isScene {
		return scenes.Name(word), true
	}

	// The word may be a synonym of a kind.
	meant, err := schedulefile.KindNames(kinds, []string{word})
	if err != nil || !slices.Contains(kinds.Names(), meant[0]) {
		return "", false
	}
	return meant[0], true
}

// SceneNames returns the names by which users choose the scenes of kinds.
func SceneNames(kinds nemesis.Table) []string {
	return textfmt.Names(scenes.List(kinds), func(scene scenes.Mix) string { return scene.Name })
}

func unknownSkipError(word string, kinds nemesis.Table) error {
	names := append(kinds.Names(), SceneNames(kinds)...)

	near, _, _ := schedulefile.Meaning(kinds, word) // the word may name a variant of a kind
	if !slices.Contains(names, near) {
		near = spelling.Nearest(word, names)
	}
	hint := ""
	if near != "" {
		hint = fmt.Sprintf(" Did you mean %s?", near)
	}
	return usage.Errorf("--skip %.60q is neither a kind of fault nor a scene.%s `senkei faults` lists them.", word, hint)
}
