package node

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/node/socket"
)

// becomeOtherUser makes the test lose the secret that it has used so far, and returns a new one.
func becomeOtherUser(t *testing.T) *tls.Config {
	for _, variable := range []string{"XDG_CONFIG_HOME", "HOME", "AppData"} {
		t.Setenv(variable, t.TempDir())
	}
	secret, err := loadSecret(true)
	check(t, err)
	return secret
}

func TestDefaultNodeServesOnlyItsUser(t *testing.T) {
	soak.Slow(t)
	becomeOtherUser(t)
	n := start(t, newConfig(t))
	login := rootURL(t, n)
	_, err := Ask(limited(t), n.Address(), "", Request{Op: OpStatus})
	check(t, err)

	other := becomeOtherUser(t)
	for _, op := range []Op{OpStatus, OpDecommission, OpRecommission, OpResetPassword, opJoin, opHealth} {
		_, err := Ask(limited(t), n.Address(), "", Request{Op: op, Node: 1})
		wantMistake(t, err, "only the user who started it")
	}
	// This client does not care who answers, so only the node can end the connection.
	careless := other.Clone()
	careless.VerifyConnection = nil
	anonymous := careless.Clone()
	anonymous.Certificates = nil
	for name, config := range map[string]*tls.Config{"no TLS": nil, "another secret": careless, "no certificate": anonymous} {
		for _, hello := range []socket.Hello{{Admin: true}, {From: "127.0.0.1:1", To: n.Address(), Cluster: n.store.Cluster.ID}} {
			if _, err := socket.Dial(n.Address(), config, hello); !isRefusal(err) {
				t.Errorf("%s, %+v: got %v, want a refusal", name, hello, err)
			}
		}
	}
	joiner := newConfig(t)
	joiner.Join = []string{n.Address()}
	wantRefusedStart(t, joiner, "as one user")

	for _, path := range []string{"/health", "/metrics"} {
		r, err := http.Get("http://" + n.Address() + path)
		check(t, err)
		if r.Body.Close(); r.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", path, r.Status)
		}
	}
	mustQuery(t, login, "SELECT 1") // which also shows that the password is unchanged
	withoutPassword, err := url.Parse(login)
	check(t, err)
	withoutPassword.User = url.User("root")
	if _, err := query(t, withoutPassword.String(), "SELECT 1"); err == nil {
		t.Error("root has logged in without a password")
	}
}

func TestTrustOpensANode(t *testing.T) {
	soak.Slow(t)
	becomeOtherUser(t)
	cfg := newConfig(t)
	cfg.Trust = true
	open := start(t, cfg)

	// The nodes of one user connect in both directions, although only one of them is open.
	cfg = newConfig(t)
	cfg.Join = []string{open.Address()}
	closed := start(t, cfg)
	for from, to := range map[*Node]*Node{open: closed, closed: open} {
		c, err := from.dial(to.Address())
		check(t, err)
		c.Close()
	}

	becomeOtherUser(t)
	_, err := Ask(limited(t), open.Address(), "", Request{Op: OpStatus})
	check(t, err)
}

// Anyone can listen on the port of a stopped node.
func TestNodeRefusesAPeerWithoutTheSecret(t *testing.T) {
	impostor := becomeOtherUser(t)
	impostor.VerifyConnection = nil
	l, err := tls.Listen("tcp", "127.0.0.1:0", impostor)
	check(t, err)
	defer l.Close()
	go socket.Serve(l, func(c net.Conn) {
		defer c.Close()
		if _, err := socket.ReadHello(c); err == nil {
			_ = socket.WriteJSON(c, socket.Reply{Protocol: socket.Protocol})
		}
	})
	becomeOtherUser(t)
	s, err := nodeSecurity(&Config{})
	check(t, err)
	if _, err := s.dial(l.Addr().String(), socket.Hello{}); !errors.Is(err, errOtherSecret) {
		t.Errorf("got %v, want %v", err, errOtherSecret)
	}
}

func TestSecretMustBePrivateAndLong(t *testing.T) {
	becomeOtherUser(t)
	file, err := secretFile()
	check(t, err)
	check(t, checkPrivate(file))
	check(t, os.WriteFile(file, []byte("short\n"), 0o600))
	_, err = nodeSecurity(&Config{})
	wantMistake(t, err, "at least")
	check(t, os.Chmod(file, 0o644))
	_, err = nodeSecurity(&Config{})
	wantMistake(t, err, "chmod")
}
