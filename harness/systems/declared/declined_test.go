package declared

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/base/exchange"
)

func TestAReadIsDeclinedUnlessTheServerFails(t *testing.T) {
	for status, isDeclined := range map[int]bool{410: true, 403: true, 500: false, 503: false} {
		sys := registerWithCAS(t, "", "")
		_, err := invoke(t, sys, fixedServer(t, status, "", nil), history.OnRegister, history.Input{F: history.Read, Key: "k"})

		require.Error(t, err, status)
		require.Equal(t, isDeclined, errors.Is(err, exchange.ErrDeclined), status)
	}
}
