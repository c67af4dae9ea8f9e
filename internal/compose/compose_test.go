package compose_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"senkei/internal/compose"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
)

func composeFile(t *testing.T, nodes int) []byte {
	var out bytes.Buffer
	require.NoError(t, compose.Write(&out, nodes))
	return out.Bytes()
}

func TestThreeNodesLookLikeTheGoldenFile(t *testing.T) {
	text := string(composeFile(t, 3))

	// On other systems, the file also chooses the executable for Linux.
	if runtime.GOOS != "linux" {
		argument := regexp.MustCompile(` +args:\n +ON: -linux-` + runtime.GOARCH + `\n`)
		require.Regexp(t, argument, text)
		text = argument.ReplaceAllString(text, "")
	}
	golden.Equal(t, "three", text)
}

func TestNodesHavePeersPortsAndVolumes(t *testing.T) {
	for nodes := 1; nodes <= compose.MaxNodes; nodes++ {
		var file struct {
			Services map[string]struct {
				Command []string
				Ports   []string
				Volumes []string
				Deploy  map[string]int
			}
			Volumes map[string]any
		}
		require.NoError(t, yaml.Unmarshal(composeFile(t, nodes), &file))
		require.Len(t, file.Services, compose.MaxNodes)
		require.Len(t, file.Volumes, compose.MaxNodes)
		for i := 1; i <= compose.MaxNodes; i++ {
			name := fmt.Sprintf("node%d", i)
			s := file.Services[name]
			require.Equal(t, []string{name + ":/data"}, s.Volumes)
			require.Contains(t, file.Volumes, name)
			if i > nodes {
				require.Equal(t, map[string]int{"replicas": 0}, s.Deploy)
				continue
			}

			require.Empty(t, s.Deploy)
			require.Contains(t, s.Command, "--id="+name)
			require.Equal(t, nodes, strings.Count(s.Command[1], ":7000"))
			require.Equal(t, []string{fmt.Sprintf("127.0.0.1:%d:8080", 8000+i)}, s.Ports)
		}
	}
}

func TestOtherSizesAreRefused(t *testing.T) {
	for _, nodes := range []int{-1, 0, compose.MaxNodes + 1} {
		var out bytes.Buffer
		err := compose.Write(&out, nodes)
		require.Error(t, err)
		golden.Says(t, err)
		require.Empty(t, out.String())
	}
}

func TestOnlyUneditedFilesAreRecognized(t *testing.T) {
	files := map[string]int{}
	for nodes := 1; nodes <= compose.MaxNodes; nodes++ {
		files[string(composeFile(t, nodes))] = nodes
	}
	for name, nodes := range map[string]int{"release-1.yml": 1, "release-2-on-a-mac.yml": 2, "release-9.yml": 3} {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		require.NoError(t, err)
		files[string(text)] = nodes
	}

	for text, want := range files {
		nodes, isUnedited := compose.Recognize([]byte(text))
		require.True(t, isUnedited, text)
		require.Equal(t, want, nodes)

		nodes, isUnedited = compose.Recognize([]byte(strings.ReplaceAll(text, "\n", "\r\n")))
		require.True(t, isUnedited, text)
		require.Equal(t, want, nodes)

		for _, edited := range []string{
			text + "# mine\n",
			text[:len(text)/2],
			strings.Replace(text, "8001:", "9001:", 1),
			strings.Replace(text, "      - --data", "      - --lease-reads\n      - --data", 1),
			strings.Replace(text, "# ", "# 9999999999", 1),
		} {
			_, isUnedited := compose.Recognize([]byte(edited))
			require.False(t, isUnedited, edited)
		}
	}
}

// Both generations of the compose tool must accept the file, if they are installed.
func TestTheComposeToolsAcceptTheFile(t *testing.T) {
	testlevel.Slow(t, testlevel.Containers)
	for _, tool := range [][]string{{"docker-compose"}, {"docker", "compose"}} {
		t.Run(strings.Join(tool, " "), func(t *testing.T) {
			if err := exec.Command(tool[0], append(tool[1:], "version")...).Run(); err != nil {
				t.Skipf("%s is not installed: %v", strings.Join(tool, " "), err)
			}
			path := filepath.Join(t.TempDir(), "docker-compose.yml")
			require.NoError(t, os.WriteFile(path, composeFile(t, 5), 0o600))
			out, err := exec.Command(tool[0], append(tool[1:], "-f", path, "config", "--services")...).CombinedOutput()
			require.NoError(t, err, string(out))
			require.Subset(t, strings.Fields(string(out)), []string{"node1", "node2", "node3", "node4", "node5"})
		})
	}
}
