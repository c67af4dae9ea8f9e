package output

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
)

func text(s string) func(io.Writer) error {
	return func(w io.Writer) error { _, err := io.WriteString(w, s); return err }
}

func contentOf(t *testing.T, path string) string {
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func TestOutputReplacesOnlyOwnFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{"input": "history", "theirs": "precious", "ours": "mark: old", "empty": ""} {
		require.NoError(t, os.WriteFile(name, []byte(content), 0o644))
	}
	require.NoError(t, os.Mkdir("folder", 0o755))
	require.NoError(t, os.Link("input", "hard"))
	for link, to := range map[string]string{"soft": "input", "softly": "soft", "to-ours": "ours", "to-theirs": "theirs", "dangling": "nothing"} {
		require.NoError(t, os.Symlink(to, link))
	}
	for _, path := range []string{
		"input", "./input", "hard", "soft", "softly", "theirs", "to-theirs", "folder", "dangling", "none/new",
	} {
		o := File{Flag: "--out", Path: path, Mark: "mark:", Inputs: []string{"input"}}
		golden.Says(t, o.Validate())
		golden.Says(t, o.Write(t.Context(), text("lost")))
	}
	for _, path := range []string{"new", "empty", "ours", "to-ours"} {
		o := File{Flag: "--out", Path: path, Mark: "mark:", Inputs: []string{"input"}}
		require.NoError(t, o.Validate(), path)
		require.NoError(t, o.Write(t.Context(), text("mark: new")), path)
		require.Equal(t, "mark: new", contentOf(t, path))
	}
	golden.Says(t, File{Flag: "--out", Path: "ours"}.Validate())
	require.NoError(t, File{}.Write(t.Context(), text("nowhere")))
	require.Equal(t, "history", contentOf(t, "input"))
	require.Equal(t, "precious", contentOf(t, "theirs"))
	link, err := os.Readlink("to-ours")
	require.NoError(t, err)
	require.Equal(t, "ours", link)
}

func TestAnOutputIsWrittenWholeOrNotAtAll(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("ours", []byte("mark: old"), 0o644))
	o := File{Flag: "--out", Path: "ours", Mark: "mark:"}
	half := func(w io.Writer) error { return errors.Join(text("ha")(w), errors.New("cut")) }
	require.ErrorContains(t, o.Write(t.Context(), half), "cut")
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, o.Write(interrupted, text("late")), context.Canceled)
	require.Equal(t, "mark: old", contentOf(t, "ours"))
	left, err := filepath.Glob(".*")
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestOutputWriteFailureIsAnError(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip("needs the /dev/full of Linux")
	}
	require.ErrorIs(t, File{Flag: "--out", Path: "/dev/full"}.Write(t.Context(), text("x")), syscall.ENOSPC)
	require.Error(t, File{Flag: "--out", Path: "/proc/out"}.Write(t.Context(), text("x")))
	require.NoError(t, File{Flag: "--out", Path: "/dev/null"}.Write(t.Context(), text("x")))
}
