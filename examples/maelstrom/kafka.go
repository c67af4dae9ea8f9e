package main

import (
	"encoding/json"
	"sync"
)

// pollMax limits how many messages a poll returns from each log.
const pollMax = 100

// serveKafka keeps all logs on the first node, and the other nodes forward their requests to it. This gives each log a
// single order of messages, but it tolerates no faults.
func serveKafka(n *node, mistake bool) {
	l := &logs{messages: map[string][]int{}, committed: map[string]int{}}
	handle(n, "send", l.send)
	handle(n, "poll", l.poll)
	handle(n, "commit_offsets", l.commit)
	handle(n, "list_committed_offsets", l.listCommitted)
	if mistake {
		// Deliberate mistake: skip the forwarding, so that each node hands out offsets by itself. That works
		// only as long as there is one node.
		return
	}
	for typ, local := range n.handlers {
		n.handlers[typ] = func(raw json.RawMessage) (body, error) {
			if n.id == n.all[0] {
				return local(raw)
			}
			var request, reply body
			if err := json.Unmarshal(raw, &request); err != nil {
				return nil, err
			}
			err := n.call(n.all[0], request, &reply)
			return reply, err
		}
	}
}

// logs holds one log of messages for each key. A message's index in its log is its offset.
type logs struct {
	mu        sync.Mutex
	messages  map[string][]int
	committed map[string]int
}

type sendRequest struct {
	Key string
	Msg int
}

func (l *logs) send(request sendRequest) (body, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	offset := len(l.messages[request.Key])
	l.messages[request.Key] = append(l.messages[request.Key], request.Msg)
	return body{"offset": offset}, nil
}

func (l *logs) poll(request struct{ Offsets map[string]int }) (body, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	found := map[string][][2]int{}
	for key, from := range request.Offsets {
		messages := l.messages[key]
		for offset := max(from, 0); offset < len(messages) && len(found[key]) < pollMax; offset++ {
			found[key] = append(found[key], [2]int{offset, messages[offset]})
		}
	}
	return body{"msgs": found}, nil
}

func (l *logs) commit(request struct{ Offsets map[string]int }) (body, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, offset := range request.Offsets {
		l.committed[key] = max(l.committed[key], offset)
	}
	return nil, nil
}

func (l *logs) listCommitted(request struct{ Keys []string }) (body, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	offsets := map[string]int{}
	for _, key := range request.Keys {
		if offset, ok := l.committed[key]; ok {
			offsets[key] = offset
		}
	}
	return body{"offsets": offsets}, nil
}
