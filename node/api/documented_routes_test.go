package api_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/api"
	"senkei/node/raft"
	"senkei/node/replica"
)

// busy refuses whatever the handler has understood.
type busy struct{}

func (busy) Do(context.Context, replica.Request) replica.Reply {
	return replica.Reply{Err: &replica.Error{Code: replica.Overloaded, Definite: true}}
}
func (busy) Status() (replica.Status, bool) { return replica.Status{}, true }
func (busy) ClientAddr(raft.ID) string      { return "" }
func (busy) Refusal(raft.ID) string         { return "" }

// routes are the requests that docs/raft/api.md and the README show, with their parameters and bodies.
const routes = `GET /kv/x?consistency=linearizable&forward=true
GET /kv/x?consistency=lease
GET /kv/x?consistency=stale
PUT /kv/x?lease=10s&forward=true v
DELETE /kv/x?forward=true
POST /kv/x/cas?lease=10s&forward=true {"expect":null,"value":"me"}
POST /kv/x/append?forward=true v
POST /kv/x/increment?forward=true {"by":5}
POST /kv/x/renew?forward=true {"revision":14}
GET /kv?prefix=user/&limit=2&forward=true
GET /kv?from=a&to=m&forward=true
GET /watch?prefix=user/&after=9
POST /txn?forward=true {"compares":[{"key":"x","exists":false}],"then":[{"put":{"key":"x","value":"1"}}],"else":[{"get":{"key":"x"}}]}
GET /members
POST /members?forward=true {"id":"n4","address":"host:7004"}
DELETE /members/n4?forward=true
POST /leader {"to":"n2"}
GET /status
GET /healthz
GET /metrics`

func TestEveryDocumentedRequestIsUnderstood(t *testing.T) {
	metrics := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	h := api.NewHandler(busy{}, api.HandlerOptions{Metrics: metrics})
	for route := range strings.SplitSeq(routes, "\n") {
		words := strings.SplitN(route+" ", " ", 3)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(words[0], words[1], strings.NewReader(strings.TrimSpace(words[2]))))
		if w.Code == http.StatusOK {
			continue
		}
		var refused api.Error
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &refused), "%s: %s", route, w.Body)
		require.Contains(t, []string{string(replica.Overloaded), string(replica.NoLeader)}, string(refused.Code), "%s: %s", route, w.Body)
	}
}
