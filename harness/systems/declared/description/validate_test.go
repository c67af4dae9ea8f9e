package description

import (
	"strings"
	"testing"

	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/internal/dev/golden"
)

func TestStateRequiresAppliedIndex(t *testing.T) {
	_, err := Read([]byte(strings.Replace(declaredtest.FakeStoreDescription, `leader: leader}`,
		`leader: leader, commit: c, state: s}`, 1)), "store.yaml", ".", nil)

	golden.Says(t, err)
}
