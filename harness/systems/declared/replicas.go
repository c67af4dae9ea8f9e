package declared

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/errmark"
)

var _ cluster.ReplicaView = (*System)(nil)

// ErrNotComparable marks an answer to the replicas request that a rule declines.
var ErrNotComparable = errors.New("a rule says that the answer cannot be compared")

// HasReplicaState reports whether the description has a replicas section.
func (s *System) HasReplicaState() bool { return s.d.HasReplicas() }

var _ traits.ReplicaSettler = (*System)(nil)

// ReplicasAgreeOnlyAtRest reports whether the hashes of correct replicas may differ for a while.
func (s *System) ReplicasAgreeOnlyAtRest() bool {
	return s.d.HasReplicas() && s.d.Replicas.Compare.String() == "at-rest"
}

// ReplicaState asks a node for its applied index and the hash of its state.
func (s *System) ReplicaState(ctx context.Context, at cluster.Node) (cluster.ReplicaState, error) {
	if !s.HasReplicaState() {
		return cluster.ReplicaState{}, fmt.Errorf("the description has no replicas: %w", errors.ErrUnsupported)
	}
	a, err := s.poll(ctx, at, &s.d.Replicas.RequestTemplate)
	if err != nil {
		return cluster.ReplicaState{}, s.d.StoreError(err)
	}
	return s.parseReplicaState(a, s.templateData(at, history.Input{}))
}

func (s *System) parseReplicaState(
	a protocol.Response, scope description.RequestData,
) (state cluster.ReplicaState, err error) {
	how := s.d.Replicas
	if a.Ambiguity != nil {
		return state, protocol.Unclearf(a, "the answer is ambiguous, as %v", a.Ambiguity)
	}
	rule := &description.Rule{}
	if len(how.Answers) > 0 {
		rule = description.FirstMatch(how.Answers, a, scope)
	}
	declined := rule != nil && rule.Is.String() != "" && rule.Is.String() != "ok"
	switch {
	case declined && !a.IsOutage():
		return state, errmark.Mark(fmt.Errorf("%w: %s", ErrNotComparable, protocol.Summarize(a)), errors.ErrUnsupported)
	case declined:
		return state, fmt.Errorf("%w: %s", ErrNotComparable, protocol.Summarize(a))
	case rule == nil || a.ServerError != "" || a.Status >= 300:
		return state, fmt.Errorf("it answered %s", protocol.Summarize(a))
	}
	index, _ := rule.Lookup(a, how.Index.String())
	state.Index, err = strconv.ParseUint(protocol.FormatValue(index), 10, 64)
	if err != nil {
		return state, protocol.Unclearf(a, "the field at %s is not an index", how.Index)
	}
	hash, found := rule.Lookup(a, how.Hash.String())
	if !found || hash == nil || protocol.FormatValue(hash) == "" {
		return state, protocol.Unclearf(a, "the answer has no %s", how.Hash)
	}
	if rule.Each.String() != "" {
		made, err := rule.ExpandEach(hash)
		if err != nil {
			return state, protocol.Unclearf(a, "each makes no hash of the field at %s, as %v", how.Hash, err)
		}
		hash = protocol.RawText(made)
	}
	state.Hash = s.digest(protocol.FormatValue(hash))
	return state, nil
}
