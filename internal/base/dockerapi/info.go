package dockerapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/docker/docker/api/types/system"
	"github.com/docker/docker/client"
)

// Info is a daemon's description of itself.
type Info struct {
	system.Info
	// Rootless is nil unless the daemon is Podman.
	Rootless *bool
}

// IsPodman reports whether the daemon is Podman.
func (i Info) IsPodman() bool { return i.Rootless != nil }

// IsRootless reports whether the daemon runs without root. Podman 4.3 does not say so among its security options.
func (i Info) IsRootless() bool {
	if i.IsPodman() {
		return *i.Rootless
	}
	return slices.Contains(i.SecurityOptions, "name=rootless")
}

// ReadInfo is like [client.Client.Info], which would discard Podman's own fields.
func ReadInfo(ctx context.Context, cli *client.Client) (Info, error) {
	cli.NegotiateAPIVersion(ctx)
	url := "http://" + client.DummyHost + "/v" + cli.ClientVersion() + "/info"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return Info{}, err
	}

	// The client's dialer knows the daemon's address, and adds TLS if that needs it.
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return cli.Dialer()(ctx) }
	transport := &http.Transport{DialContext: dial, DisableKeepAlives: true}
	answer, err := transport.RoundTrip(request)
	if err != nil {
		return Info{}, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return Info{}, fmt.Errorf("ask the daemon about itself: %s", answer.Status)
	}

	var info Info
	err = json.NewDecoder(answer.Body).Decode(&info)
	return info, err
}
