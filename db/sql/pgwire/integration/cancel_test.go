package integration

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// backendKey connects to n1, and returns the key that would cancel the connection's statements.
func backendKey(task env.Task, session *cluster.Session) (pgproto3.BackendKeyData, error) {
	stream, err := session.Postgres("n1", []byte("\x00\x00\x00\x13\x00\x03\x00\x00user\x00root\x00\x00"))
	if err != nil {
		return pgproto3.BackendKeyData{}, err
	}
	defer stream.Close()
	for frontend := pgproto3.NewFrontend(&wire{t: task, s: stream}, nil); ; {
		message, err := frontend.Receive()
		if err != nil {
			return pgproto3.BackendKeyData{}, err
		}
		if key, ok := message.(*pgproto3.BackendKeyData); ok {
			return *key, nil
		}
	}
}

func TestCancelKeyDoesNotRepeatAfterRestart(t *testing.T) {
	w := sqltest.New(t, 3)
	var keys []pgproto3.BackendKeyData
	w.Cluster.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for range 3 {
			key, err := backendKey(task, session)
			if err != nil {
				t.Error(err)
				return
			}
			keys = append(keys, key)
			w.Cluster.Crash("n1")
			w.Cluster.Start("n1")
			_ = task.Sleep(10 * time.Second)
		}
	})
	w.Sim.RunUntil(w.Sim.Now() + sim.Time(25*time.Second))
	if len(keys) != 3 {
		t.Fatalf("got the keys %v, want three", keys)
	}
	for i, a := range keys {
		for _, b := range keys[:i] {
			if a.ProcessID == b.ProcessID && string(a.SecretKey) == string(b.SecretKey) {
				t.Errorf("two incarnations have the key %v", a)
			}
		}
	}
}
