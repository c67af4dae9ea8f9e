package defects

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/history"
	"senkei/workloads"
)

// Handler serves s as one node, with the requests that [Objects] describes. now returns the store's time.
func Handler(s *Store, now func() time.Duration) http.Handler {
	var mu sync.Mutex
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		in := history.Input{
			F: history.Func(r.FormValue("f")), Key: r.FormValue("key"),
			Value: history.Value(r.FormValue("value")), Expect: history.Value(r.FormValue("expect")),
		}
		if in.F == history.Follow {
			in.Value = history.Cursor{After: uint64(integer(in.Value))}.Value()
		}
		out, err := s.Do(Request{Input: in, Object: history.Object(r.FormValue("object")), At: now()})
		switch {
		case errors.Is(err, errRefused):
			w.WriteHeader(http.StatusConflict)
		case err != nil:
			w.WriteHeader(http.StatusServiceUnavailable)
		case in.F == history.CAS && !out.Swapped:
			w.WriteHeader(http.StatusPreconditionFailed)
		case in.F == history.Read && out.Value == history.Absent:
			w.WriteHeader(http.StatusNotFound)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"value": out.Value, "revision": out.Revision}) // the client may be gone
	})
}

// Objects returns the sections of a description that say how clients talk to [Handler] in the workload w. As many users
// do, it ends the rules of a read with one that names no status.
func Objects(w workloads.Workload) string {
	var b strings.Builder
	fmt.Fprintf(&b, "clients: {answers: [{status: 409, is: fail}]}\nobjects:\n  %s:\n", w.Object)
	for _, f := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.Functions, w.Spares)))) {
		rules := "{status: 200, is: ok, value: value, revision: revision}"
		switch f {
		case history.Read:
			rules += ", {is: absent}"
		case history.CAS:
			rules += ", {status: 412, is: refused, value: value, revision: revision}"
		}
		const arguments = "key={{query .Key}}&value={{query .Value}}&expect={{query .Expect}}"
		fmt.Fprintf(&b, "    %s: {http: 'POST /?object=%s&f=%[1]s&%[3]s', answers: [%s]}\n", f, w.Object, arguments, rules)
	}
	return b.String()
}
