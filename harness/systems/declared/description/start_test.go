package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestMistakesInPortsAndInTheOrderOfRolesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		declaredtest.DescribeNodes("{a: b+1}", ""):                     `unknown port "b"`,
		declaredtest.DescribeNodes("{a: b+1, b: a+1}", ""):             "circle",
		declaredtest.DescribeNodes("{a: 0, b: a+1, c: a+1}", ""):       "b and c are the same",
		declaredtest.DescribeNodes("{a: 0, b: a+9000, c: a-9000}", ""): "apart",
		declaredtest.DescribeNodes("{a: 65535, b: a+1}", ""):           "65536 is not a port number",
		declaredtest.DescribeNodes("{a: -1}", ""):                      "-1 is not a port number",
		declaredtest.DescribeNodes("{a: 0, b: a*2}", ""):               "such as peer+1",
		declaredtest.DescribeNodes("{a: 0}", `{{.NumberOf "x"}}`):      `unknown node "x"`,

		declaredtest.DescribeRoles("a: after: [b],"):                                     `unknown role "b"`,
		declaredtest.DescribeRoles("a: after: [a],"):                                     "in-turn",
		declaredtest.DescribeRoles("a: after: [b],", "b: after: [c],", "c: after: [b],"): "wait for each other",

		strings.Replace(declaredtest.DescribeRoles("a:", "b: after: [a],"), "ready: [{tcp: client}],", "", 1): "when the role a is ready",
	} {
		_, err := Read([]byte(text), "s.yaml", ".", nil)
		require.ErrorContains(t, err, want, text)
	}
}
