package sessions_test

import (
	"bytes"
	"io"
	"maps"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/workloads/sessions"
)

// recorder is a server that records what a client sends and never answers.
type recorder struct{ sent bytes.Buffer }

func (r *recorder) Dial() (io.ReadWriteCloser, error) { return r, nil }
func (r *recorder) Sleep(time.Duration)               {}
func (r *recorder) Read([]byte) (int, error)          { return 0, io.EOF }
func (r *recorder) Write(p []byte) (int, error)       { return r.sent.Write(p) }
func (r *recorder) Close() error                      { return nil }

// The bytes of a message enter the trace hash, so a login must always send the same ones.
func TestLoginIsDeterministic(t *testing.T) {
	var first []byte
	for i := range 200 {
		var server recorder
		if _, err := sessions.Connect(&server, "shop"); err == nil {
			t.Fatal("logged in without an answer")
		}
		if i == 0 {
			first = server.sent.Bytes()
		} else if !bytes.Equal(first, server.sent.Bytes()) {
			t.Fatalf("one login sent %q and another %q", first, server.sent.Bytes())
		}
	}
	m, err := pgproto3.NewBackend(bytes.NewReader(first), io.Discard).ReceiveStartupMessage()
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"user": "root", "database": "shop"}
	if startup, ok := m.(*pgproto3.StartupMessage); !ok || !maps.Equal(startup.Parameters, want) {
		t.Errorf("the server received %+v, want the parameters %v", m, want)
	}
}
