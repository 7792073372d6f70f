package node

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/host/soak"
)

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for ctx := limited(t); !done(); time.Sleep(50 * time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

// awaitStatus waits for a complete status that meets a condition.
func awaitStatus(t *testing.T, n *Node, done func(Response) bool) {
	t.Helper()
	eventually(t, "a status", func() bool {
		r, err := Ask(limited(t), n.Address(), n.cfg.Certs, Request{Op: OpStatus})
		return err == nil && !r.Health.Partial && done(r)
	})
}

// lines collects the output of any goroutine.
type lines struct {
	mu   sync.Mutex
	text string
}

func (l *lines) add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text += line + "\n"
}

func (l *lines) await(t *testing.T, text string) {
	t.Helper()
	eventually(t, text, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return strings.Contains(l.text, text)
	})
}

func startLogged(t *testing.T, cfg Config) (*Node, *lines) {
	log := new(lines)
	n := New(cfg, nil, log.add)
	t.Cleanup(n.Close)
	check(t, n.Start(limited(t)))
	return n, log
}

func wantPage(t *testing.T, url string, status int, text string) {
	t.Helper()
	r, err := http.Get("http://" + url)
	check(t, err)
	defer r.Body.Close()
	body, _ := io.ReadAll(r.Body)
	if r.StatusCode != status || !strings.Contains(string(body), text) {
		t.Errorf("%s: got %d %s, want %d with %q", url, r.StatusCode, body, status, text)
	}
}

func wantFailedLogin(t *testing.T, url, text string) {
	t.Helper()
	if _, err := query(t, url, "SELECT 1"); !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("got %v, want %q", err, text)
	}
}

func TestWaitForQuorumIsExplained(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const wait = "waiting for a quorum of r1, r2: no answer from n1, n2"
	nodes := startThree(t)
	n, log := startLogged(t, kill(nodes[2]))
	var warnings, reported lines
	config, err := pgconn.ParseConfig(n.trustedURL())
	check(t, err)
	config.OnNotice = func(_ *pgconn.PgConn, notice *pgconn.Notice) { warnings.add(notice.Message) }
	awaitStatus(t, n, func(r Response) bool { return len(r.Health.Waits) == 0 })
	session, err := pgconn.ConnectConfig(limited(t), config)
	check(t, err)

	kill(nodes[1])
	log.await(t, "waiting for n2, which does not answer")
	wantPage(t, n.Address()+"/health", http.StatusOK, `"under_replicated_ranges":[1,2]`)
	kill(nodes[0])
	go session.Exec(t.Context(), "CREATE TABLE t (k INT)").Close()
	go ReportWaits(t.Context(), n.Address(), "", reported.add)
	r, err := Ask(limited(t), n.Address(), "", Request{Op: OpStatus})
	if err != nil || !r.Health.Partial || len(r.Health.Unavailable) != 2 || len(r.Nodes) != 3 || r.Nodes[0].Live {
		t.Errorf("status: %+v, %v", r, err)
	}
	for _, l := range []*lines{log, &warnings, &reported} {
		l.await(t, wait)
	}
	wantPage(t, n.Address()+"/health", http.StatusServiceUnavailable, wait)
	wantPage(t, n.Address()+"/metrics", http.StatusOK, `simulacrum_ranges_unavailable{node="n3",region="",zone=""} 2`)
	wantFailedLogin(t, start(t, kill(n)).trustedURL(), wait)
}

func TestWaitForClockIsExplained(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const wait = "for the clock, until"
	cfg := trustingConfig(t)
	cfg.ClockOffset = time.Hour
	start(t, cfg).Close()
	cfg.ClockOffset = 0
	l, err := net.Listen("tcp", cfg.Listen)
	check(t, err)
	var log lines
	n := New(cfg, l, log.add)
	t.Cleanup(n.Close)
	started := make(chan error)
	go func() { started <- n.Start(t.Context()) }()
	log.await(t, wait)
	wantPage(t, l.Addr().String()+"/health", http.StatusServiceUnavailable, wait)
	wantFailedLogin(t, cfg.URL(l.Addr().String(), ""), wait)
	n.world.SetClockOffset(time.Hour)
	check(t, <-started)
}

// Two nodes keep one voter for each range, and either can be removed.
func TestSecondNode(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	first, log := startLogged(t, trustingConfig(t))
	log.await(t, "creating a new cluster")
	cfg := trustingConfig(t)
	cfg.Join = []string{first.Address()}
	second := start(t, cfg)
	log.await(t, "waiting for a third node")
	awaitStatus(t, first, func(r Response) bool { return len(r.Nodes) == 2 && r.Nodes[1].Live && r.Nodes[1].Replicas == 0 })
	_, err := Ask(limited(t), second.Address(), "", Request{Op: OpDecommission, Node: 1})
	check(t, err)
	first.Close()
	mustQuery(t, second.trustedURL(), "CREATE TABLE t (k INT)")
}

func TestCertificateOfAPersonAndLoggedAccess(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	cfg, ann := newConfig(t), t.TempDir()
	cfg.Certs = newCerts(t, "127.0.0.1")
	authority, err := loadAuthority(filepath.Dir(cfg.Certs))
	check(t, err)
	check(t, os.CopyFS(ann, os.DirFS(cfg.Certs)))
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "ann"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	check(t, issue(template, 1, &authority, filepath.Join(ann, nodeCertFile), filepath.Join(ann, nodeKeyFile)))
	n, log := startLogged(t, cfg)

	const refusal = `common name "ann"`
	_, err = Ask(limited(t), n.Address(), ann, Request{Op: OpResetPassword})
	wantMistake(t, err, refusal)
	log.await(t, refusal)
	joiner := newConfig(t)
	joiner.Certs, joiner.Join = ann, []string{n.Address()}
	wantRefusedStart(t, joiner, refusal)

	_, err = Ask(limited(t), n.Address(), cfg.Certs, Request{Op: OpResetPassword})
	check(t, err)
	log.await(t, `command "reset-password" from 127.0.0.1`)
	wantFailedLogin(t, cfg.URL(n.Address(), "wrong"), "28P01")
	log.await(t, `password authentication failed for user "root"`)
}

func TestPipelinedLogin(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	n, log := startLogged(t, trustingConfig(t))
	c, err := net.Dial("tcp", n.Address())
	check(t, err)
	defer c.Close()
	startup := pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "stranger"}}
	request, err := startup.Encode([]byte(gssRequest + sslRequest))
	check(t, err)
	_, err = c.Write(request)
	check(t, err)
	log.await(t, "stranger")
}

func TestWatchLoginIgnoresPartialMessages(t *testing.T) {
	r := relay{node: New(Config{}, nil, func(line string) { t.Errorf("logged %s", line) })}
	message := fatal("28P01", "wrong password", "")
	for i := range message {
		r.watchLogin(message[:i])
		r.watchLogin(append([]byte("N"), message[:i]...))
	}
}
