package description

import "reflect"

// Replicas describes how to ask a node for its state. The zero value asks nothing.
type Replicas struct {
	RequestTemplate `yaml:",inline"`
	Index           Scalar `yaml:"index" doc:"the path of the index of the last entry that the node has applied"`
	Hash            Scalar `yaml:"hash" doc:"the path of a hash of its state at exactly that index"`
	Compare         Scalar `yaml:"compare" doc:"when equal indexes must have equal hashes. always (the default), or at-rest: only once the nodes have settled after the final reads" words:"always at-rest"`
}

// HasReplicas reports whether d has a replicas section that is not empty.
func (d *Description) HasReplicas() bool {
	return d.Replicas != nil && !reflect.ValueOf(*d.Replicas).IsZero()
}

func (d *Description) checkReplicas() error {
	if !d.HasReplicas() {
		return nil
	}
	r := d.Replicas
	near := firstPosition(reflect.ValueOf(*r), r.position())
	switch {
	case r.Index.text == "":
		return near.errorf("replicas.index is missing: it is the path of the applied index in the answer")
	case r.Hash.text == "":
		return near.errorf("replicas.hash is missing: it is the path of a hash of the state in the answer")
	case r.Protocol() == "tcp":
		return r.TCP.errorf("a connection alone tells no state: write a request, such as http")
	}
	return withPosition(d.checkYesOrNo(&r.RequestTemplate), near)
}
