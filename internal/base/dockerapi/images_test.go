package dockerapi

import (
	"fmt"
	"testing"

	"github.com/docker/docker/api/types/image"
	"github.com/stretchr/testify/require"

	"senkei/internal/base/testscope"
)

func TestOnlyOldOwnImagesAreStale(t *testing.T) {
	built := func(i int) image.Summary {
		tag := fmt.Sprintf("senkei/node:%012x", i)
		return image.Summary{Created: int64(i), RepoTags: []string{tag}, Labels: map[string]string{ImageLabel: tag}}
	}
	var images []image.Summary
	for i := range 8 {
		images = append(images, built(i))
	}
	images = append(images, image.Summary{
		Created:  -1,
		RepoTags: []string{"senkei/node:latest", "senkei/node:0123456789ab"},
		Labels:   built(0).Labels,
	}, image.Summary{Created: -2, RepoTags: []string{"senkei/node:ba9876543210"}})
	require.ElementsMatch(t, []string{"senkei/node:000000000000", "senkei/node:000000000001"},
		staleImages(images, "senkei/node:000000000007"))
	// A rebuilt image may be the oldest of all.
	require.ElementsMatch(t, []string{"senkei/node:000000000001", "senkei/node:000000000002"},
		staleImages(images, "senkei/node:000000000000"))
	require.Empty(t, staleImages(images[:MaxOldImages], "senkei/node:000000000000"))
	require.Empty(t, staleImages(nil, "senkei/node:000000000000"))
}

func TestOnlyTheDeveloperRemovesTheImagesOfEndedTests(t *testing.T) {
	const tag = ":0123456789ab"
	const ofEnded = testImagePrefix + "2000000000-1/packed" + tag // no system has such a PID
	ofRunning := ScopedImageName("senkei/packed") + tag
	require.False(t, isTestLeftover(ofEnded))
	require.False(t, isTestLeftover(ofRunning))

	t.Setenv(testscope.Variable, "")
	require.True(t, isTestLeftover(ofEnded))
	require.False(t, isTestLeftover(ofRunning))
	require.False(t, isTestLeftover("senkei/packed"+tag))
}
