package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestNodesThatShareLocalhostNeedDistinctPorts(t *testing.T) {
	for fields, want := range map[string]string{
		"ports: {a: [8001, 8002], b: 0}":                "list a number for each of the 2",
		"ports: {a: [8001, 8002], b: [9001]}":           "list a number for each of the 2",
		"ports: {a: [8001, 8002]}\nnodes: 3":            "list a number for each of the 3",
		"ports: {a: [8001, 8002], b: a+1}":              "8002 occurs twice",
		"ports: {a: [65535], b: a+1}":                   "65536 is not a port number",
		"ports: {a: []}":                                "list a port number for each",
		"ports: {a: [0, 1]}":                            "list a port number for each",
		"ports: {a: [x]}":                               "list a port number for each",
		"ports: {a: [8001]}\nendpoints: [127.0.0.1:80]": "only to nodes that start from processes",
	} {
		_, err := Read([]byte(declaredtest.OneMachine+fields+declaredtest.OneServer), "tiny.yaml", ".", nil)
		require.ErrorContains(t, err, want, fields)
	}
}
