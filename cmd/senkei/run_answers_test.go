//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/internal/dev/testlevel"
)

// oddRequest is what a quirk knows of a request.
type oddRequest struct {
	node, method, key string
	value, previous   string // "" if the key has none
	reads             int    // of values, by all nodes, including this one
	deletedReads      int    // of this key since its delete, including this one; 0 if it is not deleted
	wasSentDelete     bool
}

// A quirk returns the answer to a request, or a status of 0 to let the store handle it correctly.
type quirk func(r oddRequest) (status int, body string)

// oddStore is a linearizable store of registers with three nodes and one quirk.
type oddStore struct {
	quirk quirk

	mu               sync.Mutex
	values, previous map[string]string
	deletedReads     map[string]int
	wasSentDelete    map[string]bool
	reads            int
}

func (s *oddStore) answer(node, method, key, body string) (int, string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	r := oddRequest{node: node, method: method, key: key, value: s.values[key], previous: s.previous[key]}
	if _, isDeleted := s.deletedReads[key]; isDeleted && method == http.MethodGet {
		s.deletedReads[key]++
		r.deletedReads = s.deletedReads[key]
	}
	if r.value != "" && method == http.MethodGet {
		s.reads++
		r.reads = s.reads
	}
	s.wasSentDelete[key] = s.wasSentDelete[key] || method == http.MethodDelete
	r.wasSentDelete = s.wasSentDelete[key]
	if status, text := s.quirk(r); status != 0 {
		return status, text
	}

	switch {
	case method == http.MethodPut:
		s.values[key], s.previous[key] = body, r.value
		delete(s.deletedReads, key)
	case method == http.MethodDelete:
		s.values[key], s.deletedReads[key] = "", 0
	case r.value == "":
		return http.StatusNotFound, ""
	default:
		return http.StatusOK, r.value
	}
	return http.StatusOK, ""
}

// oddDescription takes the endpoints, a rule that comes first, and a further field for the rule that accepts a read.
const oddDescription = `system: odd
promise: {consistency: linearizable}
times: {recover: 3s}
endpoints: {%s}
objects:
  register:
    read:
      http: GET /{{.Key}}
      answers: [%s{status: 200, is: ok, value: .%s}, {status: 404, is: absent}]
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
    delete: {http: "DELETE /{{.Key}}", answers: [{status: 200, is: ok}]}
clients: {answers: [%[2]s{status: 403, is: fail}, {status: 500, is: info}]}
`

// runOddStore tests a new store, with a line added to its description: a rule, a field of the read's rule, or nothing. It
// returns the exit code, which a check of the stored run must repeat, and the reason for the verdict.
func runOddStore(t *testing.T, q quirk, line string) (code int, reason string) {
	s := &oddStore{
		quirk: q, values: map[string]string{}, previous: map[string]string{},
		deletedReads: map[string]int{}, wasSentDelete: map[string]bool{},
	}
	var endpoints []string
	for _, node := range []string{"a", "b", "c"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			status, text := s.answer(node, r.Method, r.URL.Path, string(body))
			w.WriteHeader(status)
			_, _ = io.WriteString(w, text)
		}))
		t.Cleanup(server.Close)
		endpoints = append(endpoints, fmt.Sprintf("%s: %q", node, server.URL))
	}

	rule, field := "", ""
	if strings.HasPrefix(line, "{") {
		rule = line + ", "
	} else if line != "" {
		field = ", " + line
	}
	description := fmt.Sprintf(oddDescription, strings.Join(endpoints, ", "), rule, field)
	if strings.Contains(rule, "absent") { // only a read can find nothing
		description = strings.Replace(description, "clients: {answers: ["+rule, "clients: {answers: [", 1)
	}

	folder := t.TempDir()
	path, run := filepath.Join(folder, "odd.yaml"), filepath.Join(folder, "latest")
	require.NoError(t, os.WriteFile(path, []byte(description), 0o644))
	code, stdout, stderr := senkei("run", path, "--results", folder, "--time", "3s", "--rate", "200", "--seed", "1")

	text, err := os.ReadFile(filepath.Join(run, "result.json"))
	require.NoError(t, err, stdout+stderr)
	var stored struct{ Reason string }
	require.NoError(t, json.Unmarshal(text, &stored))

	again, _, _ := senkei("check", run)
	require.Equal(t, code, again, "the check of the stored run differs")
	return code, stored.Reason
}

// answerIf returns the quirk of giving one answer to the requests that fit.
func answerIf(status int, body string, fits func(r oddRequest) bool) quirk {
	return func(r oddRequest) (int, string) {
		if fits(r) {
			return status, body
		}
		return 0, ""
	}
}

// quotes returns the quirk of keeping values as strings. Each staleEvery-th read returns the previous value.
func quotes(staleEvery int) quirk {
	return func(r oddRequest) (int, string) {
		switch {
		case r.reads == 0:
			return 0, ""
		case r.reads%staleEvery == 0 && r.previous != "":
			return http.StatusOK, strconv.Quote(r.previous)
		default:
			return http.StatusOK, strconv.Quote(r.value)
		}
	}
}

func TestAnswersWithTwoReadingsAreUnknownUntilALineSettlesThem(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	t.Setenv("XDG_STATE_HOME", t.TempDir())

	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	const namedRule, namedField = `put (\{.*?is: [a-z-]+\})`, "`(as: (?:any|text))`"
	isOneRead := func(r oddRequest) bool { return r.reads == 20 }
	isDeleted := func(r oddRequest) bool { return r.deletedReads > 0 }

	for name, c := range map[string]struct {
		quirk   quirk
		want    checker.Status
		line    string // finds the line in the verdict's reason
		settled checker.Status
	}{
		"one read is a message":      {answerIf(200, "try later", isOneRead), unknown, namedRule, valid},
		"one read is corrupt":        {answerIf(200, "\x00\xff7", isOneRead), unknown, namedField, invalid},
		"one read is ambiguous JSON": {answerIf(200, "\"\xff\"", isOneRead), unknown, namedField, invalid},
		"one read may be an error":   {answerIf(200, `{"error": "busy"}`, isOneRead), unknown, namedRule, valid},
		"one success fits no rule":   {answerIf(203, "7?", isOneRead), unknown, `end the answers with (\{.*?is: info\})`, valid},
		"one error fits no rule":     {quirk: answerIf(429, "slow down", isOneRead), want: valid},
		"each value is quoted":       {quotes(1 << 30), unknown, namedField, valid},
		"quoted values are stale":    {quotes(3), unknown, namedField, invalid},
		"only one value is quoted":   {quirk: answerIf(200, `"1"`, isOneRead), want: invalid},
		"one follower fails":         {answerIf(500, "oops", func(r oddRequest) bool { return r.node == "c" }), unknown, namedRule, valid},
		"all followers refuse":       {quirk: answerIf(403, "", func(r oddRequest) bool { return r.node != "a" }), want: valid},
		"all nodes have a tombstone": {quirk: answerIf(200, `""`, isDeleted), want: valid},
		"a tombstone is not JSON":    {quirk: answerIf(200, "", isDeleted), want: valid},
		"tombstones are purged":      {quirk: answerIf(200, `""`, func(r oddRequest) bool { return r.deletedReads == 1 }), want: valid},
		"the first node has no tombstone": {
			quirk: answerIf(200, `""`, func(r oddRequest) bool { return isDeleted(r) && r.node != "a" }), want: invalid,
		},
		"the last node has no tombstone": {
			quirk: answerIf(200, `""`, func(r oddRequest) bool { return isDeleted(r) && r.node != "c" }), want: invalid,
		},
		"one node declines deleted keys": {
			answerIf(410, "", func(r oddRequest) bool { return isDeleted(r) && r.node == "b" }), unknown,
			`with (\{status: 410, is: absent\})`, valid,
		},
		"the tombstones differ": {
			func(r oddRequest) (int, string) {
				return answerIf(200, fmt.Sprintf(`{"deleted_by": %q}`, r.node), isDeleted)(r)
			}, unknown, namedRule, valid,
		},
		"tombstones name their node": {quirk: func(r oddRequest) (int, string) {
			return answerIf(200, fmt.Sprintf("removed on %s at %d", r.node, r.deletedReads), isDeleted)(r)
		}, want: valid},
		"one node garbles its tombstones": {
			func(r oddRequest) (int, string) {
				if r.node == "c" {
					return answerIf(200, "\x01~q", isDeleted)(r)
				}
				return answerIf(200, "removed", isDeleted)(r)
			}, unknown, namedRule + ` first among the read's answers, and ` + namedRule, valid,
		},
		"a refused delete leaves garbage": {quirk: func(r oddRequest) (int, string) {
			if r.method == http.MethodDelete {
				return http.StatusForbidden, ""
			}
			return answerIf(200, `"junk"`, func(r oddRequest) bool { return r.wasSentDelete && r.method == http.MethodGet })(r)
		}, want: invalid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, reason := runOddStore(t, c.quirk, "")
			require.Equal(t, c.want.ExitCode(), code, reason)
			if c.want != unknown {
				return
			}

			line := regexp.MustCompile(c.line).FindStringSubmatch(reason)
			require.NotNil(t, line, reason)
			added := strings.Join(line[1:], ", ")
			code, reason = runOddStore(t, c.quirk, added)
			require.Equal(t, c.settled.ExitCode(), code, "with %s: %s", added, reason)
		})
	}
}
