package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"encoding/json"
	"io"
	"maps"
	"path"
	"runtime"
	"slices"
	"time"

	"github.com/docker/docker/client"

	"senkei/internal/base/dockerapi"
)

// This file makes images from local files, without a Dockerfile or a builder. It sends the daemon an archive
// in the "docker save" format. The archive has three parts: one layer with all files, a configuration, and a
// manifest that names the other two.

// imageConfig is the part of an image's configuration that the daemon needs.
//
// Docker's image format defines the JSON names.
type imageConfig struct {
	Created      time.Time `json:"created"`
	Architecture string    `json:"architecture"`
	OS           string    `json:"os"`
	Config       struct {
		Entrypoint []string
		Env        []string
		Labels     map[string]string
	} `json:"config"`
	RootFS struct {
		Type    string   `json:"type"`
		DiffIDs []string `json:"diff_ids"`
	} `json:"rootfs"`
}

// loadImage assembles an image from the recipe r, and loads it into the daemon under the tag ref. The image
// has a single layer. The files argument is that layer's hash and size, as returned by r.digest.
func loadImage(ctx context.Context, cli *client.Client, r recipe, files archiveDigest, ref string) error {
	// The time is part of the image's ID. If it were exact, simultaneous runs would each load an image of their own, and
	// all but one would stay behind without a tag. If it were much coarser, another run could not tell this image from
	// the old ones that it removes.
	created := time.Now().UTC().Truncate(time.Minute)

	config := imageConfig{Created: created, Architecture: architecture(r.files[r.entry]), OS: "linux"}
	config.Config.Entrypoint, config.Config.Env = []string{r.entry}, r.env
	config.Config.Labels = map[string]string{dockerapi.ImageLabel: ref}
	maps.Copy(config.Config.Labels, r.labels)
	config.RootFS.Type = "layers"
	config.RootFS.DiffIDs = []string{"sha256:" + hex.EncodeToString(files.hash)}
	configText, err := json.Marshal(config)
	if err != nil {
		return err
	}
	id := sha256.Sum256(configText)
	configName, layerName := hex.EncodeToString(id[:])+".json", "layer.tar"
	manifest, err := json.Marshal([]map[string]any{
		{"Config": configName, "RepoTags": []string{ref}, "Layers": []string{layerName}},
	})
	if err != nil {
		return err
	}
	return dockerapi.Stream(func(w io.Writer) error {
		tw := tar.NewWriter(w)
		for name, text := range map[string][]byte{"manifest.json": manifest, configName: configText} {
			if err := writeEntry(tw, &tar.Header{Name: name, Mode: 0o644}, text); err != nil {
				return err
			}
		}
		if err := tw.WriteHeader(&tar.Header{Name: layerName, Mode: 0o644, Size: files.size}); err != nil {
			return err
		}
		if err := r.writeFiles(tw); err != nil {
			return err
		}
		return tw.Close()
	}, func(archive io.Reader) (io.ReadCloser, error) {
		answer, err := cli.ImageLoad(ctx, archive, client.ImageLoadWithQuiet(true))
		return answer.Body, err
	})
}

// architecture returns Docker's name for an executable's CPU architecture. If it cannot tell, it returns the host's
// architecture.
func architecture(binary string) string {
	known := map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}
	exe, err := elf.Open(binary)
	if err != nil {
		return runtime.GOARCH
	}
	defer exe.Close()
	return cmp.Or(known[exe.Machine], runtime.GOARCH)
}

// parentDirs returns all ancestor directories of the files, parents first.
func parentDirs(files []string) []string {
	var folders []string
	for _, file := range files {
		for folder := path.Dir(file); folder != "/" && folder != "."; folder = path.Dir(folder) {
			folders = append(folders, folder)
		}
	}
	slices.Sort(folders)
	return slices.Compact(folders)
}
