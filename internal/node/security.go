package node

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"simulacrum/internal/node/socket"
	"simulacrum/simtest/run"
)

// The application protocols of TLS.
const (
	nodeProtocol     = "simulacrum-node"
	postgresProtocol = "postgresql"
)

const (
	certificateRemedy = "use -certs on all nodes or on none, with certificates from one folder of simulate node certs"
	secretRemedy      = "run all nodes and commands as one user with one HOME, or use -certs on all of them"
)

// remedyFor returns what to do about a refusal.
func remedyFor(err error) string {
	if errors.Is(err, errNeedsSecret) || errors.Is(err, errOtherSecret) {
		return secretRemedy
	}
	return certificateRemedy
}

// security decides how a node or an administrator and its peers prove who they are.
type security struct {
	dir  string
	leaf *x509.Certificate // nil without certificates
	// server serves TLS. It is nil if the node is open, and its user has no secret.
	server *tls.Config
	// clients are tried in turn until a peer accepts one. nil stands for a connection without TLS.
	clients []*tls.Config
	// open is set if the node also serves peers that prove nothing.
	open bool
}

// hasCertificates reports whether SQL and HTTP use TLS too.
func (s *security) hasCertificates() bool { return s.leaf != nil }

// nodeSecurity returns the security of a node.
func nodeSecurity(c *Config) (*security, error) {
	if c.Certs != "" {
		return loadCertificates(c.Certs)
	}
	open := c.Trust || c.Routes != nil // the simulator's relay connects in the name of all nodes
	secret, err := loadSecret(true)
	switch {
	case open && err != nil:
		return &security{clients: []*tls.Config{nil}, open: true}, nil
	case open:
		return &security{server: secret, clients: []*tls.Config{nil, secret}, open: true}, nil
	}
	return &security{server: secret, clients: []*tls.Config{secret}}, err
}

// adminSecurity returns the security of a command. certs is a folder of WriteCertificates, or "".
func adminSecurity(certs string) (*security, error) {
	if certs != "" {
		return loadCertificates(certs)
	}
	// A request has nothing to hide, so it is repeated without TLS for a node that needs no secret.
	secret, err := loadSecret(false)
	if err != nil {
		return &security{clients: []*tls.Config{nil}}, nil
	}
	return &security{clients: []*tls.Config{secret, nil}}, nil
}

// loadCertificates reads a folder of WriteCertificates.
func loadCertificates(dir string) (*security, error) {
	refuse := func(err error) (*security, error) {
		return nil, &run.UsageError{File: dir, What: err.Error(), Remedy: "name the folder that simulate node certs has written for this host"}
	}
	cert, err := tls.LoadX509KeyPair(filepath.Join(dir, nodeCertFile), filepath.Join(dir, nodeKeyFile))
	if err != nil {
		return refuse(err)
	}
	if err := checkPrivate(filepath.Join(dir, nodeKeyFile)); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	if err != nil {
		return refuse(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	if _, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: roots}); err != nil {
		return refuse(err)
	}
	own := []tls.Certificate{cert}
	mutual := &tls.Config{
		Certificates: own, RootCAs: roots, ClientCAs: roots, ClientAuth: tls.RequireAndVerifyClientCert,
		NextProtos: []string{nodeProtocol}, MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
	}
	server := &tls.Config{
		Certificates: own, NextProtos: []string{postgresProtocol, "http/1.1"}, MinVersion: tls.VersionTLS12, SessionTicketsDisabled: true,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if slices.Contains(hello.SupportedProtos, nodeProtocol) {
				return mutual, nil
			}
			return nil, nil
		},
	}
	// routeTLS checks the other direction after the handshake, where it can send the reason.
	client := mutual.Clone()
	client.VerifyConnection = func(state tls.ConnectionState) error { return checkNodeName(state.PeerCertificates[0]) }
	return &security{dir: dir, leaf: cert.Leaf, server: server, clients: []*tls.Config{client}}, nil
}

// checkAddress returns an error if peers would reject the node's certificate at this address.
func (s *security) checkAddress(address string) error {
	if !s.hasCertificates() {
		return nil
	}
	if err := checkNodeName(s.leaf); err != nil {
		return &run.UsageError{File: s.dir, What: err.Error(), Remedy: certificateRemedy}
	}
	host, _, _ := net.SplitHostPort(address)
	if err := s.leaf.VerifyHostname(host); err != nil {
		return &run.UsageError{File: s.dir, What: err.Error(), Remedy: fmt.Sprintf("run simulate node certs %s, or correct -advertise", host)}
	}
	return nil
}

// dial connects to a node and greets it.
func (s *security) dial(address string, hello socket.Hello) (c net.Conn, err error) {
	for _, config := range s.clients {
		if c, err = socket.Dial(address, config, hello); !isRefusal(err) || errors.Is(err, errOtherCluster) {
			break
		}
	}
	return c, err
}

// isRefusal reports whether one side of a connection has rejected the other, so that a retry cannot help.
func isRefusal(err error) bool {
	var op *net.OpError
	return errors.As(err, new(socket.RefusedError)) || errors.As(err, new(*tls.CertificateVerificationError)) ||
		errors.As(err, new(tls.RecordHeaderError)) || errors.As(err, &op) && op.Op == "remote error"
}
