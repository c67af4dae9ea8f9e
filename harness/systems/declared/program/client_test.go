//go:build unix

package program

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record/assertions"
	"senkei/history"
	"senkei/internal/base/processes"
)

// script is a client program that is a shell script, with a folder and a pool of its own.
type script struct {
	Launcher
	text, dir string
	pool      *Pool
}

func newScript(t *testing.T, text string) *script {
	checks := &assertions.Tally{
		FailPattern: func(string) string { return "" },
		IsAllowed:   func(string) bool { return false },
		Mask:        func(text string) string { return text },
	}
	return &script{Launcher: Launcher{Checks: checks}, text: text, dir: t.TempDir(), pool: NewPool()}
}

func (s *script) launch() (*Instance, error) {
	return s.StartClient(Command{Path: "sh", Args: []string{"-c", s.text}, Dir: s.dir}, NewStderrLog(""))
}

func (s *script) open(o history.Object) *Client { return s.pool.Open("n1", o, s.launch) }

// read has the program of c perform a read, and starts that program if necessary.
func read(ctx context.Context, c *Client) (history.Value, error) {
	if err := c.Start(ctx); err != nil {
		return history.Absent, err
	}

	in := history.Input{F: history.Read}
	question, err := c.Encode(cluster.Node{ID: "n1"}, in, "", 0)
	if err != nil {
		return history.Absent, err
	}
	answer, err := c.Exchange(ctx, question, "")
	if err != nil {
		return history.Absent, err
	}
	out, _, err := c.Interpret(answer, in)
	return out.Value, err
}

func TestASecondAnswerIsNotTakenForThatOfTheNextQuestion(t *testing.T) {
	const text = `while read -r line; do echo '{"is": "ok", "value": 1}'; echo '{"is": "ok", "value": 2}'; done`
	c := newScript(t, text).open(history.OnRegister)
	defer c.Close()

	_, err := read(t.Context(), c)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return len(c.p.answers) > 0 }, time.Minute, time.Millisecond)

	_, err = read(t.Context(), c)
	require.ErrorContains(t, err, `wrote a line that answers no question: {"is": "ok", "value": 2}`)
	require.Equal(t, history.ReplyUnclear, cluster.ErrorKindOf(err))

	value, err := read(t.Context(), c)
	require.NoError(t, err)
	require.Equal(t, history.Value("1"), value, "a new program answers")
}

func TestProgramStartsAreLimitedAndCleanedUp(t *testing.T) {
	s := newScript(t, "echo $$ >> starts; sleep 60")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var running sync.WaitGroup
	for range 4 * maxConcurrentStarts {
		running.Go(func() {
			c := s.open(history.OnRegister)
			_ = c.Start(ctx) // it is never ready
			c.Close()
		})
	}
	started := func() []string {
		text, _ := os.ReadFile(filepath.Join(s.dir, "starts"))
		return strings.Fields(string(text))
	}
	require.Eventually(t, func() bool {
		return len(started()) == maxConcurrentStarts
	}, time.Minute, 10*time.Millisecond)
	cancel()
	running.Wait()
	for _, pid := range started() {
		id, err := strconv.Atoi(pid)
		require.NoError(t, err)
		_, lives := processes.Find(id)
		require.False(t, lives)
	}
}
