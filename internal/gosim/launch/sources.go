package launch

import (
	"context"
	"fmt"
	"path"
	"strings"

	"senkei/internal/base/gocmd"
	"senkei/internal/run/binaries"
)

// Sources returns the folders of the store's packages, with those of the standard library, by the trimmed paths that
// stand for them in stacks and in debug information. An example is "github.com/hashicorp/raft@v1.7.3".
func (b *Build) Sources(ctx context.Context) (map[string]string, error) {
	const format = "{{.ImportPath}}\t{{with .Module}}{{.Path}}\t{{.Version}}{{else}}\t{{end}}\t{{.Dir}}"
	root, err := binaries.SourceRoot()
	if err != nil {
		return nil, err
	}
	dirs := map[string]string{}
	for _, p := range packagesOf(b.system, root) {
		tags := "-tags=" + strings.Join(gocmd.Tags(ctx, p.Dir, p.Tags), ",")
		list, err := gocmd.Command(ctx, p.Dir, "list", "-e", "-deps", "-buildvcs=false", tags, "-f", format, p.Path).Output()
		if err != nil {
			return nil, fmt.Errorf("find the sources of %s: %w", p.Path, err)
		}
		for line := range strings.Lines(string(list)) {
			trimmed, rest, _ := strings.Cut(line, "\t")
			module, rest, _ := strings.Cut(rest, "\t")
			version, dir, _ := strings.Cut(rest, "\t")
			if version != "" {
				trimmed = path.Join(module+"@"+version, strings.TrimPrefix(trimmed, module))
			}
			dirs[trimmed] = strings.TrimSuffix(dir, "\n")
		}
	}
	return dirs, nil
}
