package rundir

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/base/exchange"
	"senkei/internal/base/redact"
)

func TestAFullLogKeepsItsBeginningAndItsEnd(t *testing.T) {
	w := NewRequestLog(t.TempDir(), strings.Clone)
	w.segmentBytes = 1
	var ops []history.Op
	for i := range 40 {
		ops = append(ops, history.Op{ID: i, End: time.Duration(i) * time.Hour})
		w.Add(ops[i], exchange.List{{Request: fmt.Sprint(i)}})
	}
	w.Close()
	segments, err := os.ReadDir(w.dir)
	require.NoError(t, err)
	require.Len(t, segments, maxSegments)
	require.Equal(t, map[int]exchange.List{0: {{Request: "0"}}, 39: {{Request: "39"}}},
		FindRequests(w.dir, []history.Op{ops[0], ops[10], ops[39]}))
}

func TestSecretsAreMaskedEvenIfCutOrEncoded(t *testing.T) {
	w := NewRequestLog(t.TempDir(), redact.New(map[string]string{"PW": "hunter2hunter"}).Text)
	padding := strings.Repeat(" ", exchange.MaxBytes-7)
	var list exchange.List
	list.Add(padding+"hunter2hunter", "\xff aHVudGVyMmh1bnRlc", nil)
	w.Add(history.Op{}, list)
	w.Close()
	require.Equal(t, exchange.List{{Request: padding + "$PW…", Reply: `"\xff $PW"`}}, FindRequests(w.dir, []history.Op{{}})[0])
}
