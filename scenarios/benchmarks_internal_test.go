package scenarios

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/workloads/tpcc"
)

// asker runs statements on a node, outside of any workload.
type asker struct {
	task env.Task
	c    *conn.Conn
}

// on runs fn with a connection to a node.
func on(w *sqltest.World, fn func(a *asker) error) {
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close(task)
		return fn(&asker{task, c})
	})
}

func (a *asker) exec(sql string, args ...any) (tpcc.Answer, error) {
	var data []types.Datum
	for _, x := range args {
		switch x := x.(type) {
		case int64:
			data = append(data, types.Int(x))
		case string:
			data = append(data, types.String(x))
		case tpcc.Money:
			d, err := types.ParseText(x.String(), types.DecimalType, nil)
			if err != nil {
				return tpcc.Answer{}, err
			}
			data = append(data, d)
		}
	}
	var r client.Result
	err := a.c.Prepare(a.task, "", sql, nil)
	if err == nil {
		err = a.c.Run(a.task, "", data, &r)
	}
	return tpcc.Answer{Rows: r.Texts()}, err
}

func (a *asker) txn(fn func(x tpcc.Exec) error) error {
	if _, err := a.exec("BEGIN"); err != nil {
		return err
	}
	err := fn(a.exec)
	end := "COMMIT"
	if err != nil {
		end = "ROLLBACK"
	}
	_, failed := a.exec(end)
	return errors.Join(err, failed)
}

// broken lists the conditions that do not hold.
func (a *asker) broken(o tpcc.Options) (out []int, err error) {
	for _, q := range o.Conditions() {
		r, err := a.exec(q.Broken)
		if err != nil {
			return nil, err
		}
		if len(r.Rows) > 0 {
			out = append(out, q.Number)
		}
	}
	return out, nil
}

// TestTPCC claims that the tables fulfil all conditions when they are loaded, that each transaction keeps them, but for the one that is for loading alone,
// and that what breaks a condition is found.
func TestTPCC(t *testing.T) {
	soak.Slow(t)
	w, r := sqltest.New(t, 1), rand.New(rand.NewPCG(1, 1))
	o := tpcc.Options{Warehouses: 2, Districts: 2, Customers: 10, Items: 30, Remote: 50}.Fill()
	holds := func(a *asker, when string, but ...int) {
		if got, err := a.broken(o); err != nil || !slices.Equal(got, but) {
			t.Errorf("%s: the conditions %v are broken, not %v (%v)", when, got, but, err)
		}
	}
	on(w, func(a *asker) error {
		for _, s := range o.Schema() {
			if _, err := a.exec(s); err != nil {
				return err
			}
		}
		for range 2 { // the second finds everything done
			if err := o.Load(r, a.txn); err != nil {
				return err
			}
		}
		holds(a, "after loading")
		term := &tpcc.Terminal{Options: o, Home: 1, Rand: r}
		unused := 0
		for n := 0; n < 150 || unused == 0; n++ {
			j := term.Next(tpcc.Kind(n % int(tpcc.Kinds)))
			var wrong []string
			err := a.txn(func(x tpcc.Exec) (err error) {
				wrong, err = j.Run(x)
				return err
			})
			if errors.Is(err, tpcc.ErrUnused) != j.Rollback || err != nil && !j.Rollback || len(wrong) > 0 {
				t.Fatalf("%s: %v %v", j.Kind, err, wrong)
			}
			if j.Rollback {
				unused++
			}
		}
		holds(a, "after the transactions", 11)
		return nil
	})
	for _, x := range []struct {
		sql    string
		breaks []int
	}{
		{"UPDATE warehouse SET w_ytd = w_ytd + 0.01 WHERE w_id = 2", []int{1, 8}},
		{"UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_id = 1", []int{2}},
		{"UPDATE district SET d_ytd = d_ytd - 1 WHERE d_id = 1 AND d_w_id = 1", []int{1, 9}},
		{"DELETE FROM new_order WHERE no_w_id = 2 AND no_d_id = 1 AND no_o_id = 9", []int{3, 5}},
		{"DELETE FROM order_line WHERE ol_w_id = 2 AND ol_d_id = 1 AND ol_o_id = 1 AND ol_number = 1", []int{4, 6}},
		{"UPDATE order_line SET ol_delivery_d = NULL WHERE ol_w_id = 2 AND ol_d_id = 1 AND ol_o_id = 1 AND ol_number = 1", []int{7}},
		{"UPDATE customer SET c_balance = c_balance + 1 WHERE c_w_id = 2 AND c_d_id = 1 AND c_id = 1", []int{10, 12}},
		{"UPDATE customer SET c_ytd_payment = c_ytd_payment + 1 WHERE c_w_id = 2 AND c_d_id = 1 AND c_id = 1", []int{12}},
		{"DELETE FROM history WHERE h_c_w_id = 2 AND h_c_id = 1 AND h_d_id = 1", []int{8, 9, 10}},
	} {
		on(w, func(a *asker) error {
			undo := errors.New("undone")
			err := a.txn(func(tpcc.Exec) error {
				if _, err := a.exec(x.sql); err != nil {
					return err
				}
				got, err := a.broken(o)
				if got = slices.DeleteFunc(got, func(n int) bool { return n == 11 }); err != nil || !slices.Equal(got, x.breaks) {
					t.Errorf("%s breaks %v, not %v (%v)", strings.SplitN(x.sql, " WHERE", 2)[0], got, x.breaks, err)
				}
				return undo
			})
			if !errors.Is(err, undo) {
				return err
			}
			return nil
		})
	}
}
