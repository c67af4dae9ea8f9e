package api

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file implements the server's side of the administrative routes: /members, which lists, adds and
// removes servers, and /leader, which transfers the leadership.
//
// The JSON names in this file are part of the HTTP API (docs/raft/api.md). Clients depend on them, so they must not change.

// Member is one server of the cluster.
type Member struct {
	ID      raft.ID `json:"id"`
	Address string  `json:"address"` // address for peers; empty if they learn it by other means
	Voter   bool    `json:"voter"`   // false for a learner, which is still catching up
}

// Members is the answer to requests about /members.
type Members struct {
	// ConfigurationIndex is the index of the log entry that established this membership. The initial
	// membership has index 1.
	//
	// The field is 0 in two cases: in the reply to a request that adds or removes a member, and on a server
	// that has not joined a cluster yet.
	ConfigurationIndex uint64   `json:"configuration_index,omitempty"`
	Members            []Member `json:"members"`
}

func toMembers(c raft.Configuration) []Member {
	all := make([]Member, 0, len(c.Servers))
	for _, s := range c.Servers {
		all = append(all, Member{ID: s.ID, Address: s.Addr, Voter: !s.Learner})
	}
	return all
}

func (h *Handler) serveMembers(w http.ResponseWriter) {
	s, _ := h.store.Status()
	writeJSON(w, Members{ConfigurationIndex: s.ConfigurationIndex, Members: toMembers(s.Configuration)})
}

// headerOnlyNew, with the value "*", keeps POST /members from moving a member. It is a header because nodes of earlier
// releases refuse unknown parameters and fields.
const headerOnlyNew = "If-None-Match"

// parseAddMember parses POST /members.
func parseAddMember(r *http.Request) (replica.Request, *Error) {
	if r.Method != http.MethodPost {
		return replica.Request{}, refuse(UnknownMethod, "the members take GET and POST, one of them takes DELETE")
	}
	params, refusal := parseParams(r, writeParams)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	var member struct {
		ID      raft.ID `json:"id"`
		Address string  `json:"address"`
	}
	text, refusal := readBody(r, bodyBytesMax)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	err := decodeStrict(text, &member)
	if err == nil {
		err = validMember(member.ID, member.Address)
	}
	if err != nil {
		return replica.Request{},
			refuse(replica.Invalid, `the body must be {"id": "n4", "address": "host:7004"}: %v`, err)
	}
	change := &raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: member.ID, Addr: member.Address}}
	change.Server.Learner = r.Header.Get(headerOnlyNew) == "*"
	return replica.Request{Change: change, Forward: params.forward}, nil
}

// checkAddressUnused returns an error if the change adds a server at an address that a different member
// already has. The new server would be unreachable, because anyone who dialed that address would reach the
// existing member.
func (h *Handler) checkAddressUnused(change raft.Change) *Error {
	if change.Kind != raft.AddServer {
		return nil
	}
	status, _ := h.store.Status()
	for _, s := range status.Configuration.Servers {
		if s.ID != change.Server.ID && s.Addr == change.Server.Addr {
			return refuse(replica.Invalid, "the member %q has the address %s: remove it first", s.ID, s.Addr)
		}
	}
	return nil
}

// explainNoLiveMajority returns the message for a change that was refused for want of the missing voters.
func explainNoLiveMajority(change raft.Change, missing raft.Configuration) string {
	message := "the change would leave no live majority"
	var silent []string
	for _, s := range missing.Servers {
		if s.ID == change.Server.ID {
			message += fmt.Sprintf(" until %s answers at its new address", s.ID)
		} else {
			silent = append(silent, string(s.ID))
		}
	}

	if len(silent) == 0 {
		return message + ": remove that member, and add it again with the new address"
	}
	return fmt.Sprintf("%s, because the leader got no answer from %s: first bring back or remove the silent members",
		message, strings.Join(silent, ", "))
}

// parseRemoveMember parses DELETE /members/{id}; path is the part after /members/.
func parseRemoveMember(r *http.Request, path string) (replica.Request, *Error) {
	if r.Method != http.MethodDelete {
		return replica.Request{}, refuse(UnknownMethod, "a member takes DELETE")
	}
	params, refusal := parseParams(r, writeParams)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	id, err := url.PathUnescape(path)
	if err == nil {
		err = validID(raft.ID(id))
	}
	if err != nil {
		return replica.Request{}, refuse(replica.Invalid, "%v", err)
	}
	change := &raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: raft.ID(id)}}
	return replica.Request{Change: change, Forward: params.forward}, nil
}

// parseTransfer parses POST /leader.
func parseTransfer(r *http.Request) (replica.Request, *Error) {
	if r.Method != http.MethodPost {
		return replica.Request{},
			refuse(UnknownMethod, "the leadership is handed over with POST; GET /status tells who leads")
	}
	if _, refusal := parseParams(r, nil); refusal != nil {
		return replica.Request{}, refusal
	}
	var given struct {
		To raft.ID `json:"to"`
	}
	text, refusal := readBody(r, bodyBytesMax)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	if text != "" {
		err := decodeStrict(text, &given)
		if err == nil {
			err = validID(given.To)
		}
		if err != nil {
			return replica.Request{}, refuse(replica.Invalid,
				`the body must be {"to": "n2"}, or empty to leave the choice to the leader: %v`, err)
		}
	}
	return replica.Request{Transfer: &replica.Transfer{To: given.To}}, nil
}

func validMember(id raft.ID, address string) error {
	if err := validID(id); err != nil {
		return err
	}
	return validAddress(address)
}

// nameChars are the characters allowed in IDs and host names.
const nameChars = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

func validID(id raft.ID) error {
	switch {
	case id == raft.None:
		return errors.New("the id is missing")
	case len(id) > limits.IDBytesMax:
		return fmt.Errorf("the id has %d bytes, more than %d", len(id), limits.IDBytesMax)
	case strings.Trim(string(id), nameChars) != "":
		return fmt.Errorf("the id %q has other characters than letters, digits, dots, underscores and hyphens", id)
	}
	return nil
}

func validAddress(address string) error {
	if len(address) > limits.AddressBytesMax {
		return fmt.Errorf("the address has %d bytes, more than %d", len(address), limits.AddressBytesMax)
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("the address %q is not host:port", address)
	}
	_, err = netip.ParseAddr(host)
	isIP := err == nil
	isName := host != "" && strings.Trim(host, nameChars) == ""
	if !isIP && !isName {
		return fmt.Errorf("the address %q has no host that can be dialled", address)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return fmt.Errorf("the address %q has no port from 1 to 65535", address)
	}
	return nil
}
