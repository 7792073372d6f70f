package sqltest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// teller is a Sink that writes what it is told as text.
type teller struct{ strings.Builder }

func (p *teller) Columns(cols []conn.Column) error {
	var names []string
	for _, c := range cols {
		names = append(names, c.Name)
	}
	fmt.Fprintf(p, "%s\n", strings.Join(names, " | "))
	return nil
}

func (p *teller) Rows(b *types.Batch) error {
	for i := range b.N {
		var vals []string
		for _, v := range b.Cols {
			if v.IsNull(i) {
				vals = append(vals, "NULL")
			} else {
				vals = append(vals, types.FormatText(v.Get(i), v.Type, nil))
			}
		}
		fmt.Fprintf(p, "  %s\n", strings.Join(vals, " | "))
	}
	return nil
}

func (p *teller) Done(tag string) error {
	fmt.Fprintf(p, "%s\n", tag)
	return nil
}

func (p *teller) Notice(n *sqlstate.Error) { fmt.Fprintf(p, "notice: %s\n", n.Message) }
func (p *teller) Parameter(string, string) {}

// TestRegions runs the files of testdata/regions on nine nodes in three regions. sql runs a text at a gateway in us-east, or in the region that
// at= names; near tells if a statement took as long as a message to another region
// and back, or sent one; sleep lets time pass; cut-off-europe partitions that region.
func TestRegions(t *testing.T) {
	soak.Slow(t)
	datadriven.Walk(t, "testdata/regions", func(t *testing.T, path string) {
		w := sqltest.Regions(t, 3, map[string]int64{"allocator.interval": int64(time.Second)})
		conns := map[string]*conn.Conn{}
		at := map[string]int{"us-east": 0, "us-west": 3, "europe-west": 6}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "sleep" {
				pause, err := time.ParseDuration(d.CmdArgs[0].Key)
				if err != nil {
					t.Fatal(err)
				}
				w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return task.Sleep(pause) })
				return ""
			}
			if d.Cmd == "cut-off-europe" {
				europe, others := []string{"n7", "n8", "n9"}, []string{"n1", "n2", "n3", "n4", "n5", "n6"}
				w.Cluster.Network().Cut(europe, others, network.Drop)
				w.Cluster.Network().Cut(others, europe, network.Drop)
				return ""
			}
			region := "us-east"
			d.MaybeScanArgs(t, "at", &region)
			out := &teller{}
			w.DoAt(at[region], func(task env.Task, e env.Env, _ *kv.DB) error {
				c := conns[region]
				if c == nil {
					var err error
					if c, err = w.Cluster.Nodes()[at[region]].Server().SQL().Open(task, conn.Options{}); err != nil {
						return err
					}
					conns[region] = c
				}
				began := e.Mono()
				if err := c.Query(task, d.Input, out); err != nil {
					s := sqlstate.As(err)
					fmt.Fprintf(out, "error %s: %s\n", s.Code, s.Message)
					if s.Code == sqlstate.Internal {
						fmt.Fprintf(out, "  %v\n", s.Cause)
					}
				}
				if took := e.Mono() - began; d.Cmd == "near" && took > 40*time.Millisecond {
					fmt.Fprintf(out, "that took %v\n", took)
				}
				if d.Cmd == "near" && !strings.Contains(d.Input, "AS OF") {
					return c.Query(task, "BEGIN; "+d.Input+"; SHOW far_requests; COMMIT", out)
				}
				return nil
			})
			return out.String()
		})
	})
}
