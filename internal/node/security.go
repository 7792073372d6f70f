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

const certificateRemedy = "use -certs on all nodes or on none, with certificates from one folder of simulate node certs"

// security holds the TLS configurations of a node. A nil *security uses no TLS.
type security struct {
	dir            string
	leaf           *x509.Certificate
	server, client *tls.Config
}

// loadSecurity reads a node's certificates. It returns nil if dir is empty.
func loadSecurity(dir string) (*security, error) {
	if dir == "" {
		return nil, nil
	}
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
	return &security{dir: dir, leaf: cert.Leaf, server: server, client: client}, nil
}

// checkAddress returns an error if peers would reject the node's certificate at this address.
func (s *security) checkAddress(address string) error {
	if s == nil {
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
func (s *security) dial(address string, hello socket.Hello) (net.Conn, error) {
	if s == nil {
		return socket.Dial(address, nil, hello)
	}
	return socket.Dial(address, s.client, hello)
}

// isRefusal reports whether one side of a connection has rejected the other, so that a retry cannot help.
func isRefusal(err error) bool {
	var op *net.OpError
	return errors.As(err, new(socket.RefusedError)) || errors.As(err, new(*tls.CertificateVerificationError)) ||
		errors.As(err, new(tls.RecordHeaderError)) || errors.As(err, &op) && op.Op == "remote error"
}
