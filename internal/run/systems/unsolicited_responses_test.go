package systems

import (
	"bytes"
	"io"
	"log"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestUnsolicitedResponsesAreCountedNotLogged(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	go func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		_, _ = c.Read(make([]byte, 4096))
		answer := "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
		_, _ = io.WriteString(c, answer+answer)
		_, _ = io.Copy(io.Discard, c)
	}()

	var shown bytes.Buffer
	before := log.Writer()
	log.SetOutput(&shown)
	defer log.SetOutput(before)
	end := CountUnsolicitedResponses()
	client := http.Client{Transport: &http.Transport{}}
	resp, err := client.Get("http://" + l.Addr().String())
	require.NoError(t, err)
	_, err = io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	counting := log.Writer().(*unsolicitedResponseFilter)
	require.Eventually(t, func() bool { return counting.count.Load() == 1 }, time.Minute, time.Millisecond)
	log.Print("something else")
	require.EqualValues(t, 1, end())
	require.Contains(t, shown.String(), "something else")
	require.NotContains(t, shown.String(), "Unsolicited")
}
