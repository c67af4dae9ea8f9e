package local

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/owner"
	"senkei/internal/base/redact"
)

func TestASecretNeverReachesTheSavedLog(t *testing.T) {
	c := &Cluster{logs: t.TempDir(), dir: owner.Dir{Path: t.TempDir()}, secrets: redact.New(redact.Set{"KEY": "sesame42"})}
	path, err := c.createLog("n1", "")
	require.NoError(t, err)
	defer c.closeLogCopies()
	log, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	defer log.Close()
	saved := func() string {
		text, _ := os.ReadFile(c.logs + "/n1.log")
		return string(text)
	}

	// Whole lines arrive while the node runs. The unfinished one waits, because it may end within a secret.
	_, err = log.WriteString("saw sesame42\nand sesa")
	require.NoError(t, err)
	require.Eventually(t, func() bool { return saved() == "saw $KEY\n" }, time.Minute, time.Millisecond)

	_, err = log.WriteString("me42")
	require.NoError(t, err)
	require.NoError(t, c.closeLogCopies())
	require.Equal(t, "saw $KEY\nand $KEY", saved())
}
