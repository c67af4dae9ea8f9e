package main

import (
	"encoding/json"
	"fmt"
	"net/http"
)

// This file asks each server for its own view, because requests to a stream reach only its leader.

// get decodes the answer of a server's monitoring port.
func (n node) get(path string, answer any) error {
	response, err := (&http.Client{Timeout: requestTimeout}).Get("http://" + n.Ports.HTTP + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(answer)
}

// replicaState is the part of a stream's state that its replicas must share.
type replicaState struct {
	Messages uint64
	LastSeq  uint64 `json:"last_seq"`
}

// compareReplicas returns an error unless the stream has all its replicas, with the same state.
func (s *stream) compareReplicas() error {
	holders := map[replicaState][]string{}
	for _, n := range s.nodes {
		var answer struct {
			Accounts []struct {
				Streams []struct {
					Name  string
					State replicaState
				} `json:"stream_detail"`
			} `json:"account_details"`
		}
		if err := n.get("/jsz?streams=true", &answer); err != nil {
			return err
		}

		for _, account := range answer.Accounts {
			for _, replica := range account.Streams {
				if replica.Name == s.config.Name {
					holders[replica.State] = append(holders[replica.State], n.Name)
				}
			}
		}
	}

	for _, names := range holders {
		if len(names) == s.config.Replicas {
			return nil
		}
	}
	return mismatchf("the replicas of %s have %+v", s.config.Name, holders)
}

func verifyHealth(nodes []node) {
	eventually("every server is healthy", func() error {
		for _, n := range nodes {
			var health struct{ Status, Error string }
			if err := n.get("/healthz", &health); err != nil {
				return fmt.Errorf("ask %s: %w", n.Name, err)
			}
			if health.Status != "ok" {
				return mismatchf("%s says: %s", n.Name, health.Error)
			}
		}
		return nil
	})
}
