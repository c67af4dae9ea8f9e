package description

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/harness/systems/declared/internal/protocol"
)

func TestMistakesInMembersAndFormAreRefusedWithTheirLine(t *testing.T) {
	const (
		member = "maintenance: {member: {http: POST /remove, undo: {http: POST /add}, "
		list   = "list: {http: GET /members, members: all"
		init   = "{http: POST /init, answers: [{status: 200, is: ok, take: {key: key}}]}"
	)
	line := strings.Count(declaredtest.FakeStoreDescription, "\n") + 1
	for text, want := range map[string]string{
		member + "join: start-then-add}}":                           "member.list is missing",
		member + list + "}, join: empty}}":                          "choose one of start-then-add, add-then-start",
		member + "list: {http: GET /members}}}":                     "list.members is missing",
		member + "list: {members: all}}}":                           "exactly one of",
		member + "list: {tcp: client, members: all}}}":              "tells nothing",
		member + list + ", voter: {a: 1}, learner: {b: 1}}}}":       "omit one of the two",
		member + list + "}, promote: {http: POST /promote}}}":       "add voter or learner",
		member + list + ", voter: {a: 1}}, promote: {on: leader}}}": "exactly one of",
		member + list + "}, targets: all}}":                         "more than half",
		member + "list: {http: 'GET /{{.Target}}', members: all}}}": "has no target",
		member + list + "}, voters-min: -1}}":                       "not between 1 and 8",
		member + "to: target}}":                                     "only the request transfer",

		"maintenance: {member: {http: POST /remove, " + list + "}}}":         "member.undo is missing",
		"maintenance: {drop: {http: POST /remove, " + list + "}}}":           "only the request member",
		"maintenance: {member: {http: 'POST /{{.MemberID}}'}}":               "comes from member.list",
		"maintenance: {transfer: {http: 'POST /{{.MemberID}}', to: target}}": "comes from member.list",
		"maintenance: {transfer: {http: POST /, to: n2}}":                    "choose one of target",
		"maintenance: {transfer: {http: POST /, to: target, targets: one}}":  "omit targets",

		"form: [{http: 'POST /{{.Taken.key}}'}, " + init + "]":            "no earlier step of form takes key",
		"form: [" + init + ", {http: 'POST /{{.Taken.kye}}'}]":            "kye",
		"form: [{http: POST /, after: restart}]":                          "choose one of each-start",
		"form: [{http: POST /, after: each-start, on: leader}]":           "the node that has started",
		"form: [{http: POST /, after: each-start, for: others}]":          "is sent once",
		"clients: {headers: {A: '{{.Taken.key}}'}}":                       "key",
		"clients: {headers: {A: '{{.Key}}'}}\nform: [" + init + "]":       "Key",
		"form: [{http: POST /, answers: [{is: fail, take: {key: key}}]}]": "only from an answer that is ok",
	} {
		_, err := Read([]byte(declaredtest.FakeStoreDescription+text), "shelf.yaml", ".", nil)
		require.ErrorContains(t, err, want, text)
		require.ErrorContains(t, err, fmt.Sprintf("shelf.yaml:%d:", line), text)
	}
}

func TestAListOfMembersIsReadInEachShape(t *testing.T) {
	for _, row := range []struct{ fields, answer, want string }{
		{"members: .", `["n1", "n2"]`, "[{n1 n1 true} {n2 n2 true}]"},
		{"members: all, name: at.0, id: id, learner: {new: true}",
			`{"all": [{"id": 7, "at": ["a:1"]}, {"id": 8, "at": ["b:1"], "new": true}]}`, "[{a:1 7 true} {b:1 8 false}]"},
		{"members: ., voter: {role: voter}", `{"n2": {"role": "voter"}, "n1": {}}`, "[{n1 n1 false} {n2 n2 true}]"},
		{"members: nodes, name: .", `{"nodes": {"7": "a:1"}}`, "[{a:1 7 true}]"},
		{"members: all", `{"error": "busy"}`, "no list of members at all"},
		{"members: ., name: id", `[{"ID": "n1"}]`, "a member has no id"},
	} {
		d := read(t, declaredtest.FakeStoreDescription+
			"maintenance: {member: {http: POST /remove, undo: {http: POST /add}, list: {http: GET /, "+row.fields+"}}}")
		doc, _ := protocol.ParseBody([]byte(row.answer))

		members, err := d.Maintenance[0].Value.List.Read(protocol.Response{Doc: doc, Text: row.answer})
		require.Contains(t, fmt.Sprint(members, err), row.want)
	}
}

func TestOnlyTheProcessesOfEtcdKnowHowToJoin(t *testing.T) {
	require.NoError(t, read(t, "like: etcd").LacksCapability(cluster.CanChangeMembers))

	own := read(t, "like: etcd\nprocesses: {etcd: {binary: /bin/true}}")
	require.Error(t, own.LacksCapability(cluster.CanChangeMembers))
	require.NoError(t, own.LacksCapability(cluster.CanTransfer))
}

func TestANodeOfASequentialStoreGetsNoEmptyDisk(t *testing.T) {
	d := read(t, "like: etcd\npromise: {consistency: sequential}")
	require.ErrorContains(t, d.LacksCapability(cluster.CanChangeMembers), "an older state")
}

func TestBorrowedMembersKeepTheirAllowedLines(t *testing.T) {
	const panicLine = "panic: failed to find local ID in cluster members"
	require.True(t, read(t, "like: etcd\nlogs: {fail: [corrupt]}").Logs.Allows(panicLine))
	require.False(t, read(t, "like: etcd\nlogs: {fail: [corrupt]}\nmaintenance: {}").Logs.Allows(panicLine))
}

func TestATakenValueMayBeCalledMemberID(t *testing.T) {
	read(t, declaredtest.FakeStoreDescription+"maintenance: {drop: {steps: ["+
		"{http: GET /id, answers: [{is: next, take: {MemberID: id}}]}, {http: 'POST /{{.Taken.MemberID}}'}]}}")
}
