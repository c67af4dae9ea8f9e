//go:build linux && !portable

package faultfs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestWritesArePlainUntilAFileIsSynced(t *testing.T) {
	d := newDisk(t)
	in := func(name string) string { return filepath.Join(d.Data(), name) }
	write(t, in("config"), "written by Senkei")
	syncPath(t, in("config"))
	require.NoError(t, d.Settle())

	write(t, in("server.pid"), "812")
	syncPath(t, in("server.pid"))
	write(t, in("new"), "v1")
	require.NoError(t, os.Rename(in("new"), in("meta")))
	syncPath(t, d.Data())
	require.NoError(t, d.Mark())
	require.NoError(t, d.CutPower(nil))
	bytes, only := d.PlainWrites()
	require.True(t, only)
	require.EqualValues(t, len("new"+"v1"+"meta"), bytes)

	write(t, in("log"), "1")
	syncPath(t, in("log"))
	write(t, in("log"), "2")
	_, only = d.PlainWrites()
	require.False(t, only)
}

func TestWritesToADirectDiskArePlainUntilOneIsMapped(t *testing.T) {
	d, err := NewDirect(filepath.Join(t.TempDir(), "disk"))
	require.NoError(t, err)
	path := d.servedPath("home", "log")
	d.Test(t.Context(), "")
	d.Admit(&Call{Kind: cluster.CallWrite, Path: path, Bytes: 7}, 0)
	bytes, only := d.PlainWrites()
	require.True(t, only)
	require.EqualValues(t, 7, bytes)

	d.Admit(&Call{Kind: cluster.CallWrite, Path: path, Bytes: 1, Mapped: true}, 0)
	_, only = d.PlainWrites()
	require.False(t, only)
}
