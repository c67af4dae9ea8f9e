package description

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net"
	"os"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/ca"
)

// TLS describes how HTTP and gRPC connections are encrypted.
//
// Users write these YAML keys in their descriptions, so the keys must not change.
type TLS struct {
	Enabled    Scalar   `yaml:"enabled" doc:"false turns TLS off, except for endpoints that are https URLs" words:"true false"`
	Generate   Scalar   `yaml:"generate" doc:"true makes a throw-away CA and certificates. Each node finds tls/ca.pem, tls/cert.pem and tls/key.pem in its data directory" words:"true false"`
	CA         Scalar   `yaml:"ca" doc:"a PEM file with the certificates to trust; those of this machine if absent"`
	Cert       Scalar   `yaml:"cert" doc:"a PEM file with the client's certificate"`
	Key        Scalar   `yaml:"key" doc:"a PEM file with the key of that certificate"`
	ServerName Scalar   `yaml:"server-name" doc:"the name that the servers' certificates must have; the host that is asked if absent"`
	Verify     Scalar   `yaml:"verify" doc:"false accepts any certificate from the servers, such as a self-signed one" words:"true false"`
	Ports      []Scalar `yaml:"ports" doc:"the ports that speak TLS; the clients' port if absent"`
}

// generatedServerName is a host name that is included in every generated node certificate. Clients verify the
// certificate against this name, and not against the host that they dial. The dialed host may be missing from
// the certificate, because it depends on where the nodes run.
const generatedServerName = "localhost"

// tlsSetup holds the TLS settings of a description, after the certificates have been loaded or generated. The
// zero value means no TLS.
type tlsSetup struct {
	ports     []string // the ports that speak TLS on every node
	config    *tls.Config
	authority *ca.Authority // nil unless the certificates are generated
}

// loadTLS validates the TLS section, and loads or generates the client's certificates.
func (d *Description) loadTLS() error {
	t := cmp.Or(d.Clients.TLS, &TLS{Enabled: Scalar{text: "false"}})
	if t.Enabled.isFalse() && !d.Endpoints.hasTLS() {
		return nil
	}
	for _, port := range t.Ports {
		if _, ok := d.Ports.Get(port.text); !ok {
			return port.errorf("unknown port %q; choose one of %s", port, strings.Join(d.Ports.Names(), ", "))
		}
		d.tls.ports = append(d.tls.ports, port.text)
	}
	switch {
	case t.Enabled.isFalse():
		d.tls.ports = nil
	case len(t.Ports) == 0:
		d.tls.ports = []string{d.Port(&RequestTemplate{})}
	}
	if t.Verify.isFalse() && t.CA.text != "" {
		return t.Verify.errorf("verify: false trusts every certificate: leave out either it or ca")
	}
	d.tls.config = &tls.Config{ServerName: t.ServerName.text, InsecureSkipVerify: t.Verify.isFalse()}
	if !t.Generate.isTrue() {
		return d.readCertificates(t)
	}
	if len(d.Processes) == 0 {
		return t.Generate.errorf("only nodes that Senkei starts can get generated certificates: name the " +
			"cluster's own, by ca, cert and key")
	}
	if t.CA.text != "" || t.Cert.text != "" || t.Key.text != "" || t.ServerName.text != "" {
		return t.Generate.errorf("generate makes all certificates: leave out ca, cert, key and server-name")
	}
	return d.tls.generate()
}

// CertificateFiles returns the paths of the certificates that the clients trust or present.
func (d *Description) CertificateFiles() []string {
	t := cmp.Or(d.Clients.TLS, &TLS{})
	var paths []string
	for _, file := range []Scalar{t.CA, t.Cert} {
		if file.text != "" {
			paths = append(paths, d.path(file.text))
		}
	}
	return paths
}

func (d *Description) readCertificates(t *TLS) error {
	if t.CA.text != "" {
		text, err := os.ReadFile(d.path(t.CA.text))
		if err != nil {
			return t.CA.errorf("ca: %v", err)
		}
		d.tls.config.RootCAs = x509.NewCertPool()
		if !d.tls.config.RootCAs.AppendCertsFromPEM(text) {
			return t.CA.errorf("ca: %s holds no certificate in PEM", t.CA)
		}
	}
	switch {
	case t.Cert.text == "" && t.Key.text == "":
		return nil
	case t.Cert.text == "":
		return t.Key.errorf("a key needs its certificate: add cert")
	case t.Key.text == "":
		return t.Cert.errorf("a client certificate needs its key: add key")
	}
	pair, err := tls.LoadX509KeyPair(d.path(t.Cert.text), d.path(t.Key.text))
	if err != nil {
		return t.Cert.errorf("cert and key: %v", err)
	}
	d.tls.config.Certificates = []tls.Certificate{pair}
	return nil
}

// generate creates a certificate authority. It configures clients to trust the authority, and to present a certificate
// that the authority has issued.
func (s *tlsSetup) generate() (err error) {
	if s.authority, err = ca.New(); err != nil {
		return err
	}
	certificate, key, err := s.authority.Issue("senkei")
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	s.config.Certificates = []tls.Certificate{pair}
	s.config.ServerName = generatedServerName
	s.config.RootCAs = x509.NewCertPool()
	s.config.RootCAs.AppendCertsFromPEM(s.authority.PEM())
	return err
}

// hasTLS reports whether any address was written as an https URL.
func (e Endpoints) hasTLS() bool {
	return slices.ContainsFunc(e.nodes, func(n endpoint) bool {
		return slices.ContainsFunc(n.addresses, func(a Entry[address]) bool { return a.Value.tls })
	})
}

// isEncrypted reports whether the named port speaks TLS on any node.
func (d *Description) isEncrypted(port string) bool {
	return slices.Contains(d.tls.ports, port) || slices.ContainsFunc(d.RunningNodes(), func(n cluster.Node) bool {
		return d.Endpoints.usesTLS(n.Ports[port])
	})
}

// tlsConfig returns the configuration for a connection to the named port at address, or nil if it is not encrypted.
func (d *Description) tlsConfig(port, address string) *tls.Config {
	if !slices.Contains(d.tls.ports, port) && !d.Endpoints.usesTLS(address) {
		return nil
	}
	host, _, _ := net.SplitHostPort(address) // dialing reports a bad address
	config := d.tls.config.Clone()
	config.ServerName = cmp.Or(config.ServerName, host)
	return config
}

// nodeFiles issues a certificate for the node e.ID, valid for both server and client use. It returns the TLS
// files to put in the node's data directory, keyed by relative path. It returns nil unless the user has asked
// Senkei to generate certificates.
func (s *tlsSetup) nodeFiles(e cluster.Endpoint) (map[string]string, error) {
	if s.authority == nil {
		return nil, nil
	}
	hosts := map[string]bool{generatedServerName: true, "127.0.0.1": true, "::1": true, string(e.ID): true}
	for _, ports := range []cluster.Ports{e.Peers[e.ID], e.Direct[e.ID]} {
		for _, address := range ports {
			if host, _, err := net.SplitHostPort(address); err == nil {
				hosts[host] = true
			}
		}
	}
	certificate, key, err := s.authority.Issue(string(e.ID), slices.Sorted(maps.Keys(hosts))...)
	return map[string]string{
		"tls/ca.pem":   string(s.authority.PEM()),
		"tls/cert.pem": string(certificate),
		"tls/key.pem":  string(key),
	}, err
}
