package declared

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strconv"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/history"
	"senkei/internal/base/errmark"
)

// Replicas describes how to ask a node for its state. The zero value asks nothing.
type Replicas struct {
	Question `yaml:",inline"`
	Index    Word `yaml:"index" doc:"the path of the index of the last entry that the node has applied"`
	Hash     Word `yaml:"hash" doc:"the path of a hash of its state at exactly that index"`
	Compare  Word `yaml:"compare" doc:"when equal indexes must have equal hashes. always (the default), or at-rest: only once the nodes have settled after the final reads" words:"always at-rest"`
}

var _ cluster.ReplicaView = (*System)(nil)

// errNotComparable marks an answer to the replicas request that a rule declines.
var errNotComparable = errors.New("a rule says that the answer cannot be compared")

func (d *Description) hasReplicas() bool {
	return d.Replicas != nil && !reflect.ValueOf(*d.Replicas).IsZero()
}

func (d *Description) checkReplicas() error {
	if !d.hasReplicas() {
		return nil
	}
	r := d.Replicas
	near := firstPosition(reflect.ValueOf(*r), r.position())
	switch {
	case r.Index.text == "":
		return near.errorf("replicas.index is missing: it is the path of the applied index in the answer")
	case r.Hash.text == "":
		return near.errorf("replicas.hash is missing: it is the path of a hash of the state in the answer")
	case r.protocol() == "tcp":
		return r.TCP.errorf("a connection alone tells no state: write a request, such as http")
	}
	return withPosition(d.checkYesOrNo(&r.Question), near)
}

// HasReplicaState reports whether the description has a replicas section.
func (s *System) HasReplicaState() bool { return s.d.hasReplicas() }

var _ traits.ReplicaSettler = (*System)(nil)

// ReplicasAgreeOnlyAtRest reports whether the hashes of correct replicas may differ for a while.
func (s *System) ReplicasAgreeOnlyAtRest() bool {
	return s.d.hasReplicas() && s.d.Replicas.Compare.text == "at-rest"
}

// ReplicaState asks a node for its applied index and the hash of its state.
func (s *System) ReplicaState(ctx context.Context, at cluster.Node) (cluster.ReplicaState, error) {
	if !s.HasReplicaState() {
		return cluster.ReplicaState{}, fmt.Errorf("the description has no replicas: %w", errors.ErrUnsupported)
	}
	a, err := s.poll(ctx, at, &s.d.Replicas.Question)
	if err != nil {
		return cluster.ReplicaState{}, s.d.storeError(err)
	}
	return s.parseReplicaState(a, s.templateData(at, history.Input{}))
}

func (s *System) parseReplicaState(a response, scope asking) (state cluster.ReplicaState, err error) {
	how := s.d.Replicas
	if a.ambiguity != nil {
		return state, unclearf(a, "the answer is ambiguous, as %v", a.ambiguity)
	}
	rule := &Rule{}
	if len(how.Answers) > 0 {
		rule = firstMatch(how.Answers, a, scope)
	}
	declined := rule != nil && rule.Is.text != "" && rule.Is.text != "ok"
	switch {
	case declined && !a.isOutage():
		return state, errmark.Mark(fmt.Errorf("%w: %s", errNotComparable, summarize(a)), errors.ErrUnsupported)
	case declined:
		return state, fmt.Errorf("%w: %s", errNotComparable, summarize(a))
	case rule == nil || a.serverError != "" || a.status >= 300:
		return state, fmt.Errorf("it answered %s", summarize(a))
	}
	index, _ := rule.lookup(a, how.Index.text)
	state.Index, err = strconv.ParseUint(formatValue(index), 10, 64)
	if err != nil {
		return state, unclearf(a, "the field at %s is not an index", how.Index)
	}
	hash, found := rule.lookup(a, how.Hash.text)
	if !found || hash == nil || formatValue(hash) == "" {
		return state, unclearf(a, "the answer has no %s", how.Hash)
	}
	if rule.Each.text != "" {
		made, err := rule.expandEach(hash)
		if err != nil {
			return state, unclearf(a, "each makes no hash of the field at %s, as %v", how.Hash, err)
		}
		hash = rawText(made)
	}
	state.Hash = s.digest(formatValue(hash))
	return state, nil
}

// firstMatch returns the first of the rules that fits the answer, or nil.
func firstMatch(rules []Rule, a response, scope asking) *Rule {
	for i := range rules {
		if rules[i].matches(a, scope) {
			return &rules[i]
		}
	}
	return nil
}
