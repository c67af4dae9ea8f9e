package dockerapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnErrorDetailFailsAnImageLoad(t *testing.T) {
	require.EqualError(t, firstStreamError(strings.NewReader(`{"errorDetail":{"message":"disk full"}}`)), "disk full")
}
