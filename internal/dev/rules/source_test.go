package rules

import (
	"io/fs"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei"
)

func TestSourceHasEveryFileOfTheProgramsThatSenkeiBuilds(t *testing.T) {
	const format = `{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}` +
		`{{range .EmbedFiles}}{{$.ImportPath}}/{{.}} {{end}}{{end}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", format,
		"./cmd/...", "./internal/gosim/driver", "./internal/course/play").Output()
	require.NoError(t, err)
	files := strings.Fields(string(out))
	require.Contains(t, files, "senkei/cmd/senkei/main.go")
	for _, file := range files {
		_, err := fs.Stat(senkei.Source, strings.TrimPrefix(file, "senkei/"))
		require.NoError(t, err, "add it to the patterns in senkei.go")
	}
}
