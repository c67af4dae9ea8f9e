package description

import (
	"cmp"
	"slices"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/internal/sigv4"
	"senkei/harness/systems/declared/known"
	"senkei/internal/base/grpc"
)

// ConnConfig returns the settings for a client's connection to address. port is the description's name for the
// port, such as "client". The result lacks the headers; see [Description.CommonHeaders].
func (d *Description) ConnConfig(port, address string) protocol.Config {
	return protocol.Config{
		Address: address,
		Login: protocol.Credentials{
			User: d.Clients.User.text, Password: d.Clients.Password.text, Database: d.Clients.Database.text,
		},
		TLS:     d.tlsConfig(port, address),
		Signer:  d.Clients.SigV4.signer(),
		Schemas: d.grpc,
	}
}

// loadProto reads the description's .proto files.
func (d *Description) loadProto() (err error) {
	d.grpc = &protocol.GRPCSchemas{}
	if len(d.Clients.Proto) == 0 {
		return nil
	}
	paths := func(words []Scalar) (all []string) {
		for _, w := range words {
			all = append(all, d.path(w.text))
		}
		return all
	}
	d.grpc.Schema, d.grpc.Paths, err = grpc.ReadFiles(paths(d.Clients.Proto), paths(d.Clients.ProtoPath))
	if err != nil {
		return d.Clients.Proto[0].errorf("proto: %v", err)
	}
	return nil
}

// checkTransport checks that a request from the user's YAML file fits the file's TLS and gRPC settings. q is the
// request's template, and r is a sample request that was made from q. There are two checks:
//   - If the request's port uses TLS, then its protocol must support TLS.
//   - If the request is a gRPC call and the user has listed .proto files, then those files must define the method.
func (d *Description) checkTransport(q *RequestTemplate, r protocol.Request) error {
	isPlainText := slices.Contains([]string{"redis", "nats", "postgres", "mysql"}, r.Protocol)
	if isPlainText && d.isEncrypted(d.Port(q)) {
		return q.position().errorf("the port %s has tls, which only http and grpc can speak", d.Port(q))
	}
	if r.Protocol != "grpc" || d.grpc.Schema == nil || known.Method(r.Words[0]) != nil {
		return nil
	}
	if _, err := d.grpc.Schema.Method(r.Words[0]); err != nil {
		return q.GRPC.errorf("%v", err)
	}
	return nil
}

// SigV4 holds the credentials with which HTTP requests are signed.
//
// Users write these YAML keys in their descriptions, so the keys must not change.
type SigV4 struct {
	AccessKey    Scalar `yaml:"access-key" doc:"the ID of the access key" must:"yes"`
	SecretKey    Scalar `yaml:"secret-key" doc:"its secret, from a variable such as env:AWS_SECRET_ACCESS_KEY" must:"yes"`
	SessionToken Scalar `yaml:"session-token" doc:"the token of temporary credentials"`
	Region       Scalar `yaml:"region" doc:"us-east-1 if absent"`
	Service      Scalar `yaml:"service" doc:"s3 if absent"`
}

// signer returns a Signer with these credentials, or nil if s is nil.
func (s *SigV4) signer() *sigv4.Signer {
	if s == nil {
		return nil
	}
	return &sigv4.Signer{
		AccessKey:    s.AccessKey.text,
		SecretKey:    s.SecretKey.text,
		SessionToken: s.SessionToken.text,
		Region:       cmp.Or(s.Region.text, "us-east-1"),
		Service:      cmp.Or(s.Service.text, "s3"),
	}
}
