package api

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/node/kv"
	"senkei/node/replica"
)

// The query parameters that each kind of request accepts.
var (
	writeParams       = []string{"forward"}
	leasedWriteParams = []string{"forward", "lease"}
	readParams        = []string{"consistency", "forward"}
	watchParams       = []string{"key", "prefix", "from", "to", "after"}
	rangeParams       = []string{"prefix", "from", "to", "limit", "consistency", "forward"}
)

// queryParams holds a request's parsed query.
type queryParams struct {
	consistency replica.Consistency
	forward     bool
	lease       uint32 // in milliseconds; 0 means no lease
	keyRange    keyRange
	key         *string
	after       *uint64 // nil means from now on
}

// keyRange is a range of keys as clients write it. A client gives either a prefix, or the two bounds "from" and "to".
//
// Its JSON names are part of the HTTP API (docs/raft/api.md), and must not change.
type keyRange struct {
	Prefix *string `json:"prefix,omitempty"`
	From   *string `json:"from,omitempty"`
	To     *string `json:"to,omitempty"`
	Limit  int     `json:"limit,omitempty"`
}

func (r keyRange) query() (kv.Query, error) {
	q := kv.Query{Range: true}
	switch {
	case r.Prefix != nil && (r.From != nil || r.To != nil):
		return q, errors.New("a range has either a prefix, or from and to")
	case r.Prefix != nil:
		q = kv.Prefix(*r.Prefix)
	default:
		if r.From != nil {
			q.Key = *r.From
		}
		if r.To != nil {
			q.End = *r.To
		}
	}
	q.Limit = r.Limit
	return q, nil
}

// parseParams parses the URL's query. It refuses any parameter that is not listed in known, so that a
// misspelt "consistency" cannot silently fall back to the default.
func parseParams(r *http.Request, known []string) (p queryParams, refusal *Error) {
	if r.URL.RawQuery == "" {
		return p, nil
	}
	for part := range strings.SplitSeq(r.URL.RawQuery, "&") {
		name, value, _ := strings.Cut(part, "=")
		if len(known) == 0 {
			return p, refuse(replica.Invalid, "this request has no query, but %q stands there", name)
		}
		if !slices.Contains(known, name) {
			return p, refuse(replica.Invalid, "the query of this request knows %s, not %q", strings.Join(known, ", "),
				name)
		}
		value, err := url.QueryUnescape(value)
		if err != nil {
			return p, refuse(replica.Invalid, "the query is not escaped correctly: %v", err)
		}
		if refusal := p.set(name, value); refusal != nil {
			return p, refusal
		}
	}
	return p, nil
}

func (p *queryParams) set(name, value string) *Error {
	switch name {
	case "consistency":
		for _, c := range []replica.Consistency{replica.Linearizable, replica.Lease, replica.Stale} {
			if value == c.String() {
				p.consistency = c
				return nil
			}
		}
		return refuse(replica.Invalid, "the consistency is linearizable, lease or stale, not %q", value)
	case "forward":
		p.forward = value == "true"
		if !p.forward && value != "false" {
			return refuse(replica.Invalid, "forward is true or false, not %q", value)
		}
	case "lease":
		d, err := time.ParseDuration(value)
		if err != nil || d < time.Millisecond || d > leaseMax {
			return refuse(replica.Invalid, "a lease is a duration from 1ms to %v, such as 10s, not %q", leaseMax, value)
		}
		p.lease = uint32(d.Milliseconds())
	case "key":
		p.key = new(value)
	case "after":
		after, err := strconv.ParseUint(value, 10, 64)
		if err != nil {
			return refuse(replica.Invalid, "after is a revision, not %q", value)
		}
		p.after = &after
	case "prefix":
		p.keyRange.Prefix = new(value)
	case "from":
		p.keyRange.From = new(value)
	case "to":
		p.keyRange.To = new(value)
	case "limit":
		limit, err := strconv.Atoi(value)
		if err != nil || limit < 1 {
			return refuse(replica.Invalid, "the limit is a number from 1, not %q", value)
		}
		p.keyRange.Limit = limit
	}
	return nil
}

// leaseMax is the longest lease.
const leaseMax = 24 * time.Hour

// consistencyLabel returns the consistency field of a reply, which is empty for a linearizable read.
func consistencyLabel(c replica.Consistency) string {
	if c == replica.Linearizable {
		return ""
	}
	return c.String()
}
