package node

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"simulacrum/internal/node/socket"
	"simulacrum/simtest/run"
)

// The refusals of a peer that cannot prove who it is.
const (
	errNeedsCertificate = socket.RefusedError("the node requires a certificate")
	errNeedsSecret      = socket.RefusedError("the node serves only the user who started it")
	errOtherSecret      = socket.RefusedError("the peer does not have this user's secret")
)

// minSecret is the length of a secret that loadSecret writes.
const minSecret = 26

// secretFile returns the file whose content proves that a process belongs to the present user.
func secretFile() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "simulacrum", "node-secret"), err
}

// loadSecret returns the TLS configuration with which the processes of one user recognize each other,
// both as server and as client. It creates the user's secret if there is none and create is set.
//
// Both ends prove that they know the secret without sending it, so a stranger who listens on the port
// of a stopped node learns nothing.
func loadSecret(create bool) (*tls.Config, error) {
	file, err := secretFile()
	var text []byte
	if err == nil {
		if text, err = os.ReadFile(file); errors.Is(err, fs.ErrNotExist) && create {
			text, err = createSecret(file)
		}
	}
	if err != nil {
		return nil, &run.UsageError{What: "the secret of this user's nodes: " + err.Error(), Remedy: "set HOME to a folder of your own, or pass -certs"}
	}
	if err := checkPrivate(file); err != nil {
		return nil, err
	}
	secret := strings.TrimSpace(string(text))
	if len(secret) < minSecret {
		return nil, &run.UsageError{File: file, What: fmt.Sprintf("a secret has at least %d characters", minSecret), Remedy: "stop your nodes, and remove the file"}
	}
	seed := sha256.Sum256([]byte(secret))
	key := ed25519.NewKeyFromSeed(seed[:])
	public, template := key.Public().(ed25519.PublicKey), new(x509.Certificate)
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: key}},
		NextProtos:   []string{nodeProtocol}, MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
		// There is no authority and no name to verify. The peer must have the same key instead.
		ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			switch peer := state.PeerCertificates[0]; {
			case public.Equal(peer.PublicKey):
				return nil
			case peer.Subject.CommonName == nodeName:
				return errNeedsCertificate
			}
			return errOtherSecret
		},
	}, nil
}

// createSecret writes a new secret, unless another process is faster, and returns the file's content.
func createSecret(file string) ([]byte, error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, err
	}
	draft := file + "." + rand.Text()
	defer os.Remove(draft)
	if err := writeDurably(draft, []byte(rand.Text()+"\n")); err != nil {
		return nil, err
	}
	if err := os.Link(draft, file); err != nil && !errors.Is(err, fs.ErrExist) { // unlike a rename, this replaces nothing
		return nil, err
	}
	return os.ReadFile(file)
}
