//go:build unix

package program

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/redact"
)

var tokenRedactor = redact.New(redact.Set{"TEST_TOKEN": "hunter2"})

func TestSecretsStayOutOfTheLogOfClientPrograms(t *testing.T) {
	path := filepath.Join(t.TempDir(), "clients.log")
	w := &stderrWriter{log: NewStderrLog(path), secrets: tokenRedactor}
	for _, piece := range []string{"bad token hun", "ter2\n"} {
		_, _ = io.WriteString(w, piece)
	}

	logged, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "bad token $TEST_TOKEN\n", string(logged))
}

func TestLastOutputOfAClientProgramIsKept(t *testing.T) {
	for said, want := range map[string]string{
		"no such path":     "no such path",
		"bad token hunter": "bad token $TEST_TOKEN",
	} {
		s := newScript(t, "printf '"+said+"' >&2")
		s.Secrets = tokenRedactor
		p, err := s.launch()
		require.NoError(t, err)

		<-p.answers // closed when the program exits
		require.ErrorContains(t, p.exitError("early"), "and said: "+want)
	}
}

func TestTheLogOfClientProgramsIsLimited(t *testing.T) {
	path := filepath.Join(t.TempDir(), "clients.log")
	log := NewStderrLog(path)
	log.add([]byte(strings.Repeat("x", 2*maxStderrBytes)))
	log.add([]byte("more"))

	info, err := os.Stat(path)
	require.NoError(t, err)
	require.Less(t, info.Size(), int64(maxStderrBytes+100))
}
