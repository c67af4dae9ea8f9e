package nodedata

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/base/redact"
)

func writeAt(t *testing.T, path string, at int64, text string) {
	file, err := os.Create(path)
	require.NoError(t, err)
	_, err = file.WriteAt([]byte(text), at)
	require.NoError(t, err)
	require.NoError(t, file.Close())
}

func TestKeptDataHasNoSecretsOrSpecialFiles(t *testing.T) {
	const secret = "open/sesame"
	data, temporary, run := t.TempDir(), t.TempDir(), t.TempDir()
	writeAt(t, data+"/wal", 0, "sesame")
	writeAt(t, data+"/sparse", 2<<30, "end")
	writeAt(t, data+"/huge", 3<<30, "end")
	writeAt(t, data+"/split", 0, strings.Repeat("x", chunkBytes-4)+secret)
	writeAt(t, data+"/encoded", 0, base64.StdEncoding.EncodeToString([]byte("user:"+secret)))
	writeAt(t, data+"/escaped", 0, url.QueryEscape(secret))
	require.NoError(t, os.Symlink("wal", data+"/link"))
	require.NoError(t, syscall.Mkfifo(data+"/pipe", 0o600))

	Park(temporary, Dirs{"n1": data})
	Unpark(temporary, run, []history.NodeID{"n1"}, Withheld{Secrets: redact.New(map[string]string{"PASSWORD": secret})})
	require.Contains(t, Keep(run), "2 files, 9 bytes, of at most 64 MiB a node. It leaves out 6 entries")
	Discard(run)
	kept, err := filepath.Glob(run + "/data/n1/*")
	require.NoError(t, err)
	require.Equal(t, []string{run + "/data/n1/sparse", run + "/data/n1/wal"}, kept)
	info, err := os.Stat(kept[0])
	require.NoError(t, err)
	require.EqualValues(t, 2<<30+3, info.Size())
	text, err := os.ReadFile(filepath.Join(run, Readme))
	require.NoError(t, err)
	require.Contains(t, string(text), "n1/link: it is a link to wal")
}

func TestCompressedDataIsKeptOnlyWithoutSecrets(t *testing.T) {
	var packed bytes.Buffer
	require.NoError(t, gzip.NewWriter(&packed).Close())
	data := t.TempDir()
	writeAt(t, data+"/snapshot", 0, "header"+packed.String())
	writeAt(t, data+"/000001.sst", 0, "blocks")
	writeAt(t, data+"/wal", 0, "term 1")

	for password, want := range map[string]string{"": "3 files", "1": "1 file,"} {
		run := t.TempDir()
		Save(run, Dirs{"n1": data}, []history.NodeID{"n1"}, Withheld{Secrets: redact.New(redact.Set{"PASSWORD": password})})
		require.Contains(t, Keep(run), want)
		require.FileExists(t, run+"/data/n1/wal")
	}
}

func TestGivenFilesAreAsPrivateAsTheirDescription(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("n1/etc", 0o755))
	for _, name := range []string{"kv.yaml", "n1/etc/conf", "n1/wal"} {
		writeAt(t, name, 0, "text")
	}

	keep := func(mode os.FileMode) string {
		require.NoError(t, os.Chmod("kv.yaml", mode))
		run := t.TempDir()
		Save(run, Dirs{"n1": "n1"}, []history.NodeID{"n1"}, NewWithheld(nil, "kv.yaml", []string{"etc/conf"}))
		Keep(run)
		require.FileExists(t, run+"/data/n1/wal")
		return run
	}
	require.FileExists(t, keep(0o644)+"/data/n1/etc/conf")
	require.NoFileExists(t, keep(0o600)+"/data/n1/etc/conf")
}

func TestSmallFilesAreKeptFirst(t *testing.T) {
	data := t.TempDir()
	writeAt(t, data+"/a", 0, "123456789")
	writeAt(t, data+"/b", 0, "123")
	c := &Copy{dir: t.TempDir(), room: 10}
	require.NoError(t, c.AddDir(t.Context(), data))
	require.Equal(t, []string{"a: with 9 bytes, it exceeds the limit"}, c.omissions)
	require.NoFileExists(t, c.dir+"/a")
	require.FileExists(t, c.dir+"/b")
}

func TestAnArchiveStaysInItsDirectory(t *testing.T) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "data/db/wal"}))
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "data/../outside"}))
	c := &Copy{dir: t.TempDir() + "/n1", room: 10}
	require.NoError(t, c.AddTar(t.Context(), &archive))
	require.FileExists(t, c.dir+"/db/wal")
	require.NoFileExists(t, c.dir+"/../outside")
}
