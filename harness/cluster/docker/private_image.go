package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"
	"github.com/moby/patternmatcher"

	"senkei/internal/base/dockerapi"
)

// This file keeps private files out of lasting images. An image that holds such a file carries the labels of its run,
// so it is removed with the run's containers.

var (
	// copyInstruction matches a COPY or ADD of a Dockerfile with its continuation lines, and captures its arguments.
	copyInstruction = regexp.MustCompile(`(?im)^[ \t]*(?:ONBUILD[ \t]+)?(?:COPY|ADD)[ \t]((?:.*\\\s*\n)*.*)`)
	// openInstruction matches a Dockerfile's text if the next line would continue its last instruction.
	openInstruction = regexp.MustCompile(`(?m)^[ \t]*(?:[^#\s].*)?\\\s*\n(?:\s*#.*\n)*\s*\z`)
)

// tieToRun gives the image the labels of a run, if it would hold a private file. It returns the path of one such file, or
// "" if the image may outlast the run.
func (r *recipe) tieToRun(labels map[string]string) (string, error) {
	if len(r.private) == 0 {
		return "", nil
	}

	held := slices.Min(r.private)
	if r.entry == "" {
		text, err := r.dockerfileText()
		if err != nil {
			return "", err
		}
		text, held = r.labelPrivateSteps(text, labels)
		if held == "" {
			return "", nil
		}
		r.dockerfile, r.inline = inlineDockerfile, text
	}

	r.name, r.labels = privateImage, labels
	return r.files[held], nil
}

func (r recipe) dockerfileText() (string, error) {
	if r.dockerfile == inlineDockerfile {
		return r.inline, nil
	}
	text, err := os.ReadFile(r.files[r.dockerfile])
	return string(text), err
}

// labelPrivateSteps adds labels to a Dockerfile, from the first step that may copy one of the private files. It also
// returns that file's name, or "" if there is no such step.
//
// The builder caches an image for each step of each stage, even if the build fails. Those images inherit the labels, and
// the steps before them stay in the cache.
func (r recipe) labelPrivateSteps(text string, labels map[string]string) (labelled, held string) {
	instruction := "LABEL"
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		instruction += fmt.Sprintf(" %s=%q", key, labels[key])
	}

	done := 0
	for _, match := range copyInstruction.FindAllStringSubmatchIndex(text, -1) {
		start, arguments := match[0], text[match[2]:match[3]]
		if openInstruction.MatchString(text[:start]) {
			continue // such as the second line of "RUN apk \", "add make"
		}

		// Each later copy needs the labels too, because it may take the file into another stage.
		held = cmp.Or(held, r.firstCopied(arguments))
		if held != "" {
			labelled += text[done:start] + instruction + "\n"
			done = start
		}
	}
	return labelled + text[done:], held
}

// firstCopied returns the first of the private files of the build context that a COPY or ADD with these arguments may take,
// or "". In doubt, it takes them all.
func (r recipe) firstCopied(arguments string) string {
	if strings.Contains(arguments, "--from=") {
		return ""
	}
	words := strings.Fields(arguments)
	needsParser := len(words) < 2 || strings.ContainsAny(arguments, "$\"'`#")
	if needsParser {
		return r.private[0]
	}

	for _, source := range words[:len(words)-1] {
		if source == `\` {
			continue
		}

		source = path.Clean("/" + source)[1:]
		if r.followsLink(source) {
			return r.private[0]
		}

		pattern := cmp.Or(source, "*")
		for _, name := range r.private {
			if matches, err := patternmatcher.MatchesOrParentMatches(name, []string{pattern}); matches || err != nil {
				return name
			}
		}
	}
	return ""
}

// followsLink reports whether the source of a COPY or ADD names a symbolic link, or leads through one. The builder then
// copies the link's target.
func (r recipe) followsLink(source string) bool {
	for ; source != "."; source = path.Dir(source) {
		for link := range r.links {
			if matches, _ := path.Match(source, link); matches { // the builder refuses a bad pattern
				return true
			}
		}
	}
	return false
}

// imageRemovals returns the removals of the private images that pass the filter and the callback. They must run in order,
// because an image cannot be removed before its children.
func imageRemovals(
	ctx context.Context, cli *client.Client, f filters.Args, selected func(labels map[string]string) bool,
) ([]removal, error) {
	images, err := cli.ImageList(ctx, image.ListOptions{All: true, Filters: f})

	children := map[string][]image.Summary{}
	isListed := map[string]bool{}
	for _, img := range images {
		children[img.ParentID] = append(children[img.ParentID], img)
		isListed[img.ID] = true
	}

	// An image inherits the labels if a user derives it from ours, or commits a node's container. Such an image stays, and
	// so must its parents.
	var removals []removal
	var visit func(image.Summary) (stays bool)
	visit = func(img image.Summary) bool {
		stays := !selected(img.Labels) || img.Labels[nodeLabel] != "" || dockerapi.HasForeignTag(img)
		for _, child := range children[img.ID] {
			stays = visit(child) || stays
		}
		if !stays {
			removals = append(removals, removal{"image " + cmp.Or(img.Labels[dockerapi.ImageLabel], img.ID), func() error {
				_, err := cli.ImageRemove(ctx, img.ID, image.RemoveOptions{})
				return err
			}})
		}
		return stays
	}

	for _, img := range images {
		if !isListed[img.ParentID] {
			visit(img)
		}
	}
	return removals, err
}
