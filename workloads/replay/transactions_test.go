package replay

import (
	"math/rand/v2"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// hookedConn calls onExec for each text, and reports success.
type hookedConn struct {
	Conn
	onExec func(sql string)
}

func (c hookedConn) Exec(_ env.Task, sql string) []serial.Result {
	c.onExec(sql)
	return []serial.Result{{}}
}

func (hookedConn) Commit() history.Timestamp { return history.Timestamp{} }

func TestIndexIsDroppedWhileAuditBegins(t *testing.T) {
	table := &smith.Table{Name: "t", Indexes: []*smith.Index{{Name: "i"}}}
	gen := alter.New(smith.New(smith.BasicCatalog(), smith.Options{}), alter.Options{})
	gen.Smith.Schema.Tables = []*smith.Table{table}
	var sent []string
	c := &client{
		Workload: &Workload{gen: gen},
		Client:   &driver.Client{Rand: rand.New(rand.NewPCG(1, 1)), Now: func() int64 { return 1 }},
		conn: hookedConn{onExec: func(sql string) {
			sent = append(sent, sql)
			table.Indexes = nil // by another client
		}},
	}
	c.indexAudit(&attempt{Txn: &serial.Txn{}, client: c})
	if len(sent) != 2 || sent[1] != "COMMIT" {
		t.Errorf("sent %q, want an empty transaction", sent)
	}
}
