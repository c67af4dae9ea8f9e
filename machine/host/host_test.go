package host

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/testport"
	"senkei/machine"
)

// echo stores each value on its own disk and on the other node's, and answers once both have it.
type echo struct {
	other   string
	value   []byte
	asked   uint64
	written uint64
}

func newEcho(s machine.Start) machine.Node {
	n := &echo{value: s.Disk["value"]}
	for _, id := range s.Members {
		if id != s.ID {
			n.other = id
		}
	}
	return n
}

func (ec *echo) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
	write := func(value []byte) {
		ec.written++
		ec.value = value
		a.Write = []machine.Write{{ID: ec.written, Put: map[string][]byte{"value": value}}}
	}
	switch e := e.(type) {
	case machine.Request:
		switch e.F {
		case history.Read:
			a.Reply = []machine.Reply{{ID: e.ID, Output: history.Output{Value: history.Value(ec.value)}}}
		case history.Write:
			ec.asked = e.ID
			write([]byte(e.Value))
			a.Send = []machine.Send{{To: ec.other, Data: ec.value}}
		default:
			a.Reply = []machine.Reply{{ID: e.ID, Refused: "not known", Leader: ec.other}}
		}
	case machine.Message:
		if string(e.Data) == "got it" {
			a.Reply = []machine.Reply{{ID: ec.asked}}
		} else {
			write(e.Data)
		}
	case machine.Written:
		if ec.asked == 0 {
			a.Send = []machine.Send{{To: ec.other, Data: []byte("got it")}}
		}
	}
	a.Status = &machine.Status{Leader: "n1", Term: 3, Log: []machine.Entry{{Term: 3}}}
	return a
}

// startPair starts two echo nodes, and returns their URLs and a function that stops them.
func startPair(t *testing.T, dir string) (urls [2]string, end func()) {
	o := Options{Members: []string{"n1", "n2"}, Addresses: map[string]string{}}
	for _, id := range o.Members {
		o.Addresses[id] = testport.Reserve(t)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 2)
	for i, id := range o.Members {
		o.ID, o.Listen, o.Dir = id, o.Addresses[id], filepath.Join(dir, id)
		urls[i] = "http://" + o.Listen
		go func(o Options) { ended <- Run(ctx, newEcho, o) }(o)
		require.Eventually(t, func() bool {
			r, err := http.Get(urls[i] + "/status")
			return err == nil && r.Body.Close() == nil
		}, time.Minute, 10*time.Millisecond)
	}
	return urls, func() {
		cancel()
		require.NoError(t, <-ended)
		require.NoError(t, <-ended)
	}
}

func ask(t *testing.T, url, question string) (status int, answer string) {
	r, err := http.Post(url, "application/json", strings.NewReader(question))
	require.NoError(t, err)
	text, err := io.ReadAll(r.Body)
	require.NoError(t, err)
	require.NoError(t, r.Body.Close())
	return r.StatusCode, strings.TrimSpace(string(text))
}

func TestNodesRecoverTheirDisks(t *testing.T) {
	dir := t.TempDir()
	urls, end := startPair(t, dir)
	said := func(url, question string, status int, want string) {
		t.Helper()
		got, answer := ask(t, url, question)
		require.Equal(t, status, got, answer)
		require.Equal(t, want, answer)
	}
	said(urls[0], `{"f": "read", "key": "k"}`, 200, `{}`)
	said(urls[0], `{"f": "write", "key": "k", "value": 5}`, 200, `{}`)
	said(urls[1], `{"f": "read", "key": "k"}`, 200, `{"value":5}`)
	said(urls[1], `{"f": "add", "key": "k", "value": 5}`, 503, `{"refused":"not known","leader":"n1"}`)
	status, _ := ask(t, urls[1], `{"f": `)
	require.Equal(t, http.StatusBadRequest, status)
	r, err := http.Get(urls[1] + "/status")
	require.NoError(t, err)
	told, err := io.ReadAll(r.Body)
	require.NoError(t, err)
	require.NoError(t, r.Body.Close())
	require.JSONEq(t, `{"leader":"n1","term":3,"commit":0,"last":1,"state":"0000000000000000"}`, string(told))
	end()

	urls, end = startPair(t, dir)
	said(urls[1], `{"f": "read", "key": "k"}`, 200, `{"value":5}`)
	end()
}

func TestTornBatchIsDropped(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk")
	d, held, err := openDisk(path)
	require.NoError(t, err)
	require.Empty(t, held)
	put := func(keys ...string) machine.Write {
		w := machine.Write{Put: map[string][]byte{}}
		for _, key := range keys {
			w.Put[key] = []byte(key)
		}
		return w
	}
	require.NoError(t, d.append([]machine.Write{put("a", "b"), {Delete: []string{"a"}}}))
	whole, err := os.Stat(path)
	require.NoError(t, err)
	require.NoError(t, d.append([]machine.Write{put("c", "d")}))
	require.NoError(t, d.close())
	require.NoError(t, os.Truncate(path, whole.Size()+20))
	require.NoError(t, os.Truncate(path, whole.Size()+5000)) // a power cut may leave zeros
	d, held, err = openDisk(path)
	require.NoError(t, err)
	require.Equal(t, map[string][]byte{"b": []byte("b")}, held)
	require.NoError(t, d.close())
}

func TestDamagedDiskIsRejected(t *testing.T) {
	o := Options{ID: "n1", Members: []string{"n1"}, Listen: "127.0.0.1:0", Dir: t.TempDir()}
	path := filepath.Join(o.Dir, "disk")
	d, _, err := openDisk(path) // writes line 1
	require.NoError(t, err)
	require.NoError(t, d.append([]machine.Write{{Delete: []string{"second"}}, {Delete: []string{"third"}}}))
	require.NoError(t, d.close())
	whole, err := os.ReadFile(path)
	require.NoError(t, err)
	damage := func(word string) string {
		text := strings.Replace(string(whole), word, "rot", 1)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		return text
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()

	damaged := damage("second")
	require.ErrorContains(t, Run(over, newEcho, o), path+": line 2 ")
	left, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, damaged, string(left), "the file stays as it was")

	damage("third")
	require.ErrorContains(t, Run(over, newEcho, o), path+": line 3 ", "a whole line may have been acknowledged")

	require.NoError(t, os.WriteFile(path, whole[:len(whole)-5], 0o644))
	require.NoError(t, Run(over, newEcho, o), "a crash can cut the last line short")
}

func TestTwoNodesDoNotShareAFolder(t *testing.T) {
	dir := t.TempDir()
	urls, end := startPair(t, dir)
	o := Options{ID: "n1", Members: []string{"n1"}, Listen: "127.0.0.1:0", Dir: filepath.Join(dir, "n1")}
	require.ErrorContains(t, Run(t.Context(), newEcho, o), "give each node its own folder")
	status, _ := ask(t, urls[0], `{"f": "write", "key": "k", "value": 6}`)
	require.Equal(t, http.StatusOK, status)
	end()
	urls, end = startPair(t, dir)
	_, answer := ask(t, urls[0], `{"f": "read", "key": "k"}`)
	require.Equal(t, `{"value":6}`, answer, "what was acknowledged is still there")
	end()
}

func TestNodeFailureIsReturned(t *testing.T) {
	o := Options{ID: "n1", Members: []string{"n1"}, Listen: "127.0.0.1:0", Dir: t.TempDir()}
	lost := func(machine.Start) machine.Node { panic(machine.Failure("raft.py ended with exit code 1")) }
	require.EqualError(t, Run(t.Context(), lost, o), "raft.py ended with exit code 1")
}

func TestStateIsEmptyWithoutLog(t *testing.T) {
	v := reportedState{}
	v.update(&machine.Status{Leader: "n1", Term: 3, Commit: 5})
	told, err := json.Marshal(v.body())
	require.NoError(t, err)
	require.JSONEq(t, `{"leader":"n1","term":3,"commit":5,"last":0,"state":""}`, string(told))
}

func TestEqualLogsHaveEqualState(t *testing.T) {
	entries := []machine.Entry{{Term: 1, Data: []byte("a")}, {Term: 1, Data: []byte("b")}, {Term: 2, Data: []byte("c")}}
	at := func(commit uint64, changes ...machine.Status) string {
		v := reportedState{}
		for _, s := range changes {
			s.Commit = commit
			v.update(&s)
		}
		return v.body().State
	}
	require.Equal(t, at(0, machine.Status{Log: entries}), (&reportedState{}).body().State,
		"nothing is committed, and nothing told yet")
	whole := at(3, machine.Status{Log: entries})
	require.Equal(t, whole, at(3, machine.Status{Log: entries[:1]}, machine.Status{First: 2, Log: entries[1:]},
		machine.Status{}))
	require.NotEqual(t, whole, at(3, machine.Status{Log: []machine.Entry{entries[1], entries[0], entries[2]}}))
	require.Equal(t, at(2, machine.Status{Log: entries}), at(2, machine.Status{Log: entries[:2]}))
}
