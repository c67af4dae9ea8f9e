//go:build unix

package protocol

import (
	"os"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPGVariablesAreIgnored(t *testing.T) {
	blank := blankPostgres
	defer func() { blankPostgres = blank }()
	blankPostgres = sync.OnceValues(makeBlankPostgres)
	for name, value := range map[string]string{
		"PGSERVICE": "production", "PGOPTIONS": "-c synchronous_commit=off", "PGHOST": "db.example.com",
		"PGSSLMODE":            "verify-full",
		"PGTARGETSESSIONATTRS": "standby", "PGAPPNAME": "mine", "PGTZ": "Asia/Tokyo",
	} {
		t.Setenv(name, value)
	}
	l := newSQLConn("postgres", "127.0.0.1:1", Credentials{"u", "", "d"})
	defer l.Close()
	require.NoError(t, l.err)
	c, err := blankPostgres()
	require.NoError(t, err)
	require.Empty(t, c.RuntimeParams)
	require.Nil(t, c.ValidateConnect)
	require.Nil(t, c.TLSConfig)
	require.Equal(t, "production", os.Getenv("PGSERVICE"), "they are still there for others")
}
