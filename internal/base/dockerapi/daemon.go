// Package dockerapi holds what Senkei's users of Docker share: the way to the daemon, the labels by which "senkei heal"
// finds their leftovers, and the care of the images that they make.
package dockerapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/docker/docker/client"
	"github.com/docker/go-connections/tlsconfig"
)

// This file finds the Docker daemon in the way that the docker command does, connects to it, and checks
// whether Senkei can use it.

// daemonTimeout limits how long one call of WithDaemon may take.
const daemonTimeout = 10 * time.Second

// WithDaemon connects to the daemon, passes the client to the callback, and disconnects.
func WithDaemon(ctx context.Context, question func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, daemonTimeout)
	defer cancel()
	cli, err := Connect()
	if err != nil {
		return err
	}
	defer cli.Close()
	return question(ctx, cli)
}

// Available returns nil if the Docker daemon is usable, and otherwise an error that explains why not.
func Available(ctx context.Context) error {
	return WithDaemon(ctx, func(ctx context.Context, cli *client.Client) error {
		ping, err := cli.Ping(ctx)
		if err != nil {
			return ExplainError(err)
		}
		if ping.OSType != "linux" && ping.OSType != "" { // Podman leaves OSType empty
			return fmt.Errorf("the Docker daemon runs %s containers, Linux is needed", ping.OSType)
		}
		return nil
	})
}

// daemonError is an error from the first request to the daemon.
type daemonError struct {
	summary string
	detail  string // follows the summary: the cause, and a remedy if one is known
	cause   error
}

func (e daemonError) Error() string { return e.summary + ": " + e.detail }
func (e daemonError) Unwrap() error { return e.cause }

// Summarize names the problem behind an error of [Available] in a few words, for a caller that has its own remedy.
func Summarize(err error) string {
	if short, ok := errors.AsType[daemonError](err); ok {
		return short.summary
	}
	return err.Error()
}

// ExplainError explains an error from the first request to the daemon, with a remedy if one is known.
func ExplainError(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		detail := fmt.Sprintf("run senkei as root or as a member of the group docker, or choose --runtime local (%v)", err)
		return daemonError{"this user may not use Docker", detail, err}
	}
	return daemonError{"the Docker daemon does not answer", err.Error(), err}
}

// Connect returns a client for the daemon that findDaemon selects, with API version negotiation.
func Connect() (*client.Client, error) {
	at, err := findDaemon()
	if err != nil {
		return nil, fmt.Errorf("find the Docker daemon: %w", err)
	}
	options, err := at.options()
	if err != nil {
		return nil, fmt.Errorf("find the Docker daemon: %w", err)
	}
	return client.NewClientWithOpts(append(options, client.WithAPIVersionNegotiation())...)
}

// endpoint is the address of a daemon.
type endpoint struct {
	host    string             // URL; empty for the default socket
	context string             // name of the Docker context, if any
	tls     *tlsconfig.Options // the context's TLS settings, if any
}

// findDaemon selects a daemon in the same order as the docker command: DOCKER_HOST, DOCKER_CONTEXT, the context chosen
// by "docker context use", and the default socket. If no daemon is configured and the default socket does not exist, it
// tries the alternatives in fallbackSocket.
func findDaemon() (endpoint, error) {
	if host := os.Getenv(client.EnvOverrideHost); host != "" {
		return endpoint{host: host}, nil
	}
	home, _ := os.UserHomeDir() // without a home directory there are no contexts
	folder := cmp.Or(os.Getenv("DOCKER_CONFIG"), filepath.Join(home, ".docker"))
	name := os.Getenv("DOCKER_CONTEXT")
	if name == "" {
		var config struct{ CurrentContext string }
		if err := readJSON(filepath.Join(folder, "config.json"), &config); err != nil &&
			!errors.Is(err, fs.ErrNotExist) {
			return endpoint{}, err
		}
		name = config.CurrentContext
	}
	if name == "" || name == "default" {
		return endpoint{host: fallbackSocket(client.DefaultDockerHost, home, os.Getenv("XDG_RUNTIME_DIR"))}, nil
	}
	return readContext(folder, name)
}

// readContext reads a Docker context. The docker command stores each context in a folder that is named after the hash
// of the context's name.
func readContext(folder, name string) (endpoint, error) {
	hash := sha256.Sum256([]byte(name))
	id := hex.EncodeToString(hash[:])
	var meta struct {
		Endpoints struct {
			Docker struct {
				Host          string
				SkipTLSVerify bool
			}
		}
	}
	err := readJSON(filepath.Join(folder, "contexts", "meta", id, "meta.json"), &meta)
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.New("`docker context ls` does not list it")
	}
	at := endpoint{host: meta.Endpoints.Docker.Host, context: name}
	if err == nil && at.host == "" {
		err = errors.New("it names no daemon")
	}
	if err != nil {
		return at, fmt.Errorf("the Docker context %s: %w", name, err)
	}
	tls := tlsconfig.Options{ExclusiveRootPools: true, InsecureSkipVerify: meta.Endpoints.Docker.SkipTLSVerify}
	for file, path := range map[string]*string{
		"ca.pem":   &tls.CAFile,
		"cert.pem": &tls.CertFile,
		"key.pem":  &tls.KeyFile,
	} {
		stored := filepath.Join(folder, "contexts", "tls", id, "docker", file)
		if _, err := os.Stat(stored); err == nil {
			*path = stored
		}
	}
	if tls.InsecureSkipVerify || tls.CAFile+tls.CertFile != "" {
		at.tls = &tls
	}
	return at, nil
}

func readJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// fallbackSocket looks for a daemon at the usual sockets of rootless Docker, Podman and others, and returns
// the URL of the first socket that exists. It looks only if defaultHost names a Unix socket that is missing.
// It returns "" if it does not look, or finds nothing.
//
// The runtime argument is the value of $XDG_RUNTIME_DIR.
func fallbackSocket(defaultHost, home, runtime string) string {
	path, local := strings.CutPrefix(defaultHost, "unix://")
	if _, err := os.Stat(path); err == nil || !local {
		return ""
	}
	for _, other := range []string{
		filepath.Join(runtime, "docker.sock"),                // rootless Docker
		filepath.Join(home, ".docker", "run", "docker.sock"), // Docker Desktop
		filepath.Join(home, ".docker", "desktop", "docker.sock"),
		filepath.Join(home, ".colima", "default", "docker.sock"),
		filepath.Join(runtime, "podman", "podman.sock"),
		"/run/podman/podman.sock",
	} {
		if info, err := os.Stat(other); err == nil && filepath.IsAbs(other) && info.Mode()&fs.ModeSocket != 0 {
			return "unix://" + other
		}
	}
	return ""
}

// options returns the options with which a Docker client connects to this endpoint.
func (at endpoint) options() ([]client.Opt, error) {
	if strings.HasPrefix(at.host, "ssh://") { // ssh(1) accepts this URL unchanged
		return nil, fmt.Errorf("it is reached over SSH, which Senkei does not speak. Forward its socket, and "+
			"name that:\n"+
			"  ssh -nNT -L /tmp/docker.sock:/var/run/docker.sock %s &\n  export DOCKER_HOST=unix:///tmp/docker.sock",
			at.host)
	}
	if at.context == "" {
		options := []client.Opt{client.FromEnv}
		if os.Getenv(client.EnvTLSVerify) != "" && os.Getenv(client.EnvOverrideCertPath) == "" {
			options = append([]client.Opt{defaultTLS}, options...)
		}
		if at.host != "" {
			options = append(options, client.WithHost(at.host))
		}
		return options, nil
	}
	options := []client.Opt{client.WithHost(at.host), client.WithVersionFromEnv()}
	if at.tls == nil {
		return options, nil
	}
	config, err := tlsconfig.Client(*at.tls)
	if err != nil {
		return nil, fmt.Errorf("the certificates of the Docker context %s: %w", at.context, err)
	}
	secured := &http.Client{Transport: &http.Transport{TLSClientConfig: config}, CheckRedirect: client.CheckRedirect}
	return append([]client.Opt{client.WithHTTPClient(secured)}, options...), nil
}

// defaultTLS configures TLS from the certificates in the docker command's configuration folder. As with the docker
// command, a client certificate is optional.
func defaultTLS(c *client.Client) error {
	home, _ := os.UserHomeDir() // without a home directory, ca.pem is reported as missing
	folder := cmp.Or(os.Getenv("DOCKER_CONFIG"), filepath.Join(home, ".docker"))
	cert, key := filepath.Join(folder, "cert.pem"), filepath.Join(folder, "key.pem")
	if _, err := os.Stat(cert); errors.Is(err, fs.ErrNotExist) {
		cert, key = "", ""
	}
	return client.WithTLSClientConfig(filepath.Join(folder, "ca.pem"), cert, key)(c)
}
