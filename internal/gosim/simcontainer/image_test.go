package simcontainer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei"
)

func TestTheImageNeedsNoOtherStageOfTheDockerfile(t *testing.T) {
	stage := extractStage(senkei.Dockerfile, "base")

	require.Equal(t, 1, strings.Count(stage, "FROM "))
	require.NotContains(t, stage, "--from")
	require.Contains(t, stage, "COPY ${BIN}/senkei "+senkeiPath)
}
