package node

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"simulacrum/internal/node/socket"
	"simulacrum/simtest/run"
)

// The files of certificates.
const (
	AuthorityFile    = "ca.crt"
	authorityKeyFile = "ca.key"
	nodeCertFile     = "node.crt"
	nodeKeyFile      = "node.key"
)

const (
	authorityYears = 10
	nodeYears      = 2
)

// nodeName is the common name of the certificates of nodes, which administrators use too.
const nodeName = "node"

// checkNodeName returns an error for a certificate that the authority has signed for another purpose.
func checkNodeName(c *x509.Certificate) error {
	if c.Subject.CommonName != nodeName {
		return socket.RefusedError(fmt.Sprintf("the certificate has the common name %.100q, and nodes and administrators need %q", c.Subject.CommonName, nodeName))
	}
	return nil
}

var hostName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,252}$`)

// WriteCertificates writes the certificate of a host with the given names into a new folder below
// dir, and returns that folder. It creates the authority in dir if there is none, and replaces no file.
func WriteCertificates(dir string, names []string) (string, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: nodeName}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else if hostName.MatchString(name) {
			template.DNSNames = append(template.DNSNames, name)
		} else {
			return "", &run.UsageError{What: fmt.Sprintf("%q is not a host", name), Remedy: "write a host name or an IP address, without a port"}
		}
	}
	authority, err := loadAuthority(dir)
	if err != nil {
		return "", &run.UsageError{File: dir, What: err.Error(), Remedy: "name a writable folder that has both ca.crt and ca.key, or neither"}
	}
	folder := filepath.Join(dir, names[0])
	if err := os.Mkdir(folder, 0o700); err != nil {
		return "", &run.UsageError{What: err.Error(), Remedy: "to renew a certificate, move its folder away first"}
	}
	return folder, errors.Join(
		writePEM(filepath.Join(folder, AuthorityFile), "CERTIFICATE", authority.Leaf.Raw),
		issue(template, nodeYears, &authority, filepath.Join(folder, nodeCertFile), filepath.Join(folder, nodeKeyFile)))
}

func loadAuthority(dir string) (tls.Certificate, error) {
	cert, key := filepath.Join(dir, AuthorityFile), filepath.Join(dir, authorityKeyFile)
	_, certErr := os.Stat(cert)
	if _, keyErr := os.Stat(key); os.IsNotExist(certErr) && os.IsNotExist(keyErr) {
		template := &x509.Certificate{
			Subject: pkix.Name{CommonName: "simulacrum authority " + rand.Text()[:8]}, KeyUsage: x509.KeyUsageCertSign,
			IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
		}
		if err := errors.Join(os.MkdirAll(dir, 0o700), issue(template, authorityYears, nil, cert, key)); err != nil {
			return tls.Certificate{}, err
		}
	}
	return tls.LoadX509KeyPair(cert, key)
}

// issue writes a new key and its certificate, which is self-signed if the issuer is nil.
func issue(template *x509.Certificate, years int, issuer *tls.Certificate, certFile, keyFile string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	template.NotBefore = time.Now().Add(-time.Hour) // other machines' clocks may be behind
	template.NotAfter = time.Now().AddDate(years, 0, 0)
	cert, certErr := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(certErr, keyErr); err != nil {
		return err
	}
	return errors.Join(writePEM(keyFile, "PRIVATE KEY", private), writePEM(certFile, "CERTIFICATE", cert))
}

func writePEM(path, kind string, der []byte) error {
	return writeDurably(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}
