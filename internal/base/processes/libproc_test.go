package processes

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLibprocFindsAConnectionAmongManyDescriptors(t *testing.T) {
	// 1,000 files, then a listener, a Unix socket and a connection.
	fds := append(make([]byte, 8000), 5, 0, 0, 0, 2, 0, 0, 0, 6, 0, 0, 0, 2, 0, 0, 0, 7, 0, 0, 0, 2, 0, 0, 0)
	mock := libproc{
		pidInfo: func(_, _ int32, _ uint64, buffer []byte, _ int32) int32 { return int32(copy(buffer, fds)) },
		fdInfo: func(_, fd, _ int32, buffer []byte, _ int32) int32 {
			clear(buffer)
			buffer[256], buffer[288] = 2, 1
			copy(buffer[268:], []byte{0x1b, 0x58})
			copy(buffer[308:], []byte{127, 0, 0, 2})
			copy(buffer[324:], []byte{127, 0, 0, 1})
			if fd != 5 {
				buffer[265] = 80
			}
			if fd == 6 {
				buffer[256] = 3
			}
			return 792
		},
	}
	want := Ends{netip.MustParseAddrPort("127.0.0.1:7000"), netip.MustParseAddrPort("127.0.0.2:80")}
	require.Equal(t, []Ends{want}, mock.connections(1))
}
