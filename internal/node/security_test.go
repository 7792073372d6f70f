package node

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"simulacrum/db/sql/pgwire"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/node/socket"
)

// newCerts returns a host's certificates from a new authority.
func newCerts(t *testing.T, host string) string {
	dir, err := WriteCertificates(t.TempDir(), []string{host})
	check(t, err)
	return dir
}

// listenAddress opens no port.
func TestAddressesBeyondLoopback(t *testing.T) {
	for text, cfg := range map[string]Config{
		"needs TLS":       {Listen: "192.0.2.1:26257"},
		"pass -certs":     {Listen: ":26257"},
		"needs passwords": {Listen: "192.0.2.1:26257", Certs: "certs", Trust: true},
		"add -advertise":  {Listen: "0.0.0.0:26257", Certs: "certs"},
	} {
		_, err := cfg.listenAddress()
		wantMistake(t, err, text)
	}
	_, err := (&Config{Listen: "192.0.2.1:26257", Certs: "certs"}).listenAddress()
	check(t, err)
}

func TestWriteCertificatesReplacesNothing(t *testing.T) {
	dir := t.TempDir()
	_, err := WriteCertificates(dir, []string{"db1"})
	check(t, err)
	for host, text := range map[string]string{"db1": "move its folder", "ca.key": "move its folder", "../db1": "is not a host", "db1:80": "is not a host"} {
		_, err := WriteCertificates(dir, []string{host})
		wantMistake(t, err, text)
	}
}

func TestSecureNode(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	cfg := newConfig(t)
	cfg.Certs = newCerts(t, "127.0.0.1")
	n := start(t, cfg)
	silent, err := net.Dial("tcp", n.Address())
	check(t, err)
	defer silent.Close()
	t.Run("passwords", func(t *testing.T) { testPasswords(t, n) })
	t.Run("certificates", func(t *testing.T) { testCertificates(t, n) })
	t.Run("another cluster", func(t *testing.T) { testOtherCluster(t, n) })
	t.Run("metrics", func(t *testing.T) { testMetrics(t, n) })
	t.Run("psql", func(t *testing.T) {
		if out, err := exec.Command(postgres.Program(t, "psql"), "-XAtc", "SELECT 6 * 7", rootURL(t, n)).CombinedOutput(); string(out) != "42\n" {
			t.Errorf("%v: %s", err, out)
		}
	})
	check(t, silent.SetDeadline(time.Now().Add(6*pgwire.LoginTime)))
	if _, err := silent.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("a silent client was not disconnected: %v", err)
	}
}

func testPasswords(t *testing.T, n *Node) {
	old := rootURL(t, n)
	_, err := Ask(limited(t), n.Address(), n.cfg.Certs, Request{Op: OpResetPassword})
	check(t, err)
	mustQuery(t, rootURL(t, n), "SELECT 1")
	mustQuery(t, rootURL(t, n)+"&sslnegotiation=direct", "SELECT 1")
	plain, _, _ := strings.Cut(rootURL(t, n), "?")
	for url, code := range map[string]string{old: "28P01", n.cfg.URL(n.Address(), ""): "28P01", plain + "?sslmode=disable": "28000"} {
		if _, err := query(t, url, "SELECT 1"); err == nil || !strings.Contains(err.Error(), code) {
			t.Errorf("%s: got %v, want %s", url, err, code)
		}
	}
}

func testCertificates(t *testing.T, n *Node) {
	foreign, err := loadCertificates(newCerts(t, "127.0.0.1"))
	check(t, err)
	// These clients trust the node, so that it is the node that must refuse.
	for name, change := range map[string]func(*tls.Config){
		"own":               func(*tls.Config) {},
		"missing":           func(c *tls.Config) { c.Certificates = nil },
		"missing, as HTTPS": func(c *tls.Config) { c.Certificates, c.NextProtos = nil, nil },
		"foreign": func(c *tls.Config) {
			c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				return &foreign.clients[0].Certificates[0], nil
			}
		},
	} {
		config := n.security.clients[0].Clone()
		change(config)
		c, err := socket.Dial(n.Address(), config, socket.Hello{From: "test", Cluster: n.store.Cluster.ID})
		if err == nil {
			c.Close()
		}
		if (err == nil) != (name == "own") {
			t.Errorf("certificate %s: %v", name, err)
		}
	}
	cfg := newConfig(t)
	cfg.Join = []string{n.Address()}
	for text, certs := range map[string]string{"requires a certificate": "", "unknown authority": foreign.dir, "correct -advertise": newCerts(t, "db1")} {
		cfg.Certs = certs
		wantRefusedStart(t, cfg, text)
	}
	cfg.Certs = n.cfg.Certs
	joined := start(t, cfg)
	if got := mustQuery(t, strings.Replace(rootURL(t, n), n.Address(), joined.Address(), 1), "SHOW node_id"); got != "[[2]]" {
		t.Errorf("the second node is %s", got)
	}
}

func testOtherCluster(t *testing.T, n *Node) {
	cfg := newConfig(t)
	cfg.Certs = n.cfg.Certs
	other := start(t, cfg)
	if _, err := other.dial(n.Address()); !errors.Is(err, errOtherCluster) {
		t.Errorf("a node of another cluster got %v", err)
	}
	wantMistake(t, other.checkPeers([]string{n.Address()}, time.Minute), "belongs to another cluster")
}

func testMetrics(t *testing.T, n *Node) {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: n.security.clients[0].RootCAs}}}
	for scheme, want := range map[string]string{"https": `simulacrum_replicas{node="n1",region="",zone=""} 2`, "http": "accepts only HTTPS"} {
		r, err := client.Get(scheme + "://" + n.Address() + "/metrics")
		check(t, err)
		body, _ := io.ReadAll(r.Body)
		if r.Body.Close(); !strings.Contains(string(body), want) {
			t.Errorf("%s: no %q in\n%s", scheme, want, body)
		}
	}
}
