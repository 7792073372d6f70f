package bench

import (
	"fmt"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/ycsb"
)

// records is YCSB (package ycsb). To the history each field of each record is a register, so that who reads a record sees what was written last
// to every field, and who scans misses none. An operation is a statement that commits by itself, but for one that reads and then writes.
type records struct {
	*driver.Base
	*ycsb.Chooser
	names   []string       // of the records, as they were inserted or were to be
	number  map[string]int // in names
	clients map[string]int // as they came, to deal workloads to them; looked up only
	fields  string         // all, for SELECT and INSERT

	regions       []string       // of the database, the primary one first; nil without a locality
	clientRegions map[int]string // by the numbers in clients; looked up only
}

func newYCSB(b *driver.Base) *records {
	w := &records{Base: b, Chooser: &ycsb.Chooser{Options: b.YCSB.Fill()}, number: map[string]int{}, clients: map[string]int{}, clientRegions: map[int]string{}}
	for i := range w.Fields {
		w.fields += fmt.Sprintf(", field%d", i)
	}
	return w
}

// nameInitialRecords names the records that the table starts with, unless they have names already.
// newYCSB leaves this to the first use, because a scenario is validated by creating its workload.
func (w *records) nameInitialRecords() {
	for len(w.names) < w.Records {
		w.add()
	}
}

// add names another record. Names that follow each other lie anywhere in the table.
func (w *records) add() int {
	n := len(w.names)
	w.names = append(w.names, fmt.Sprintf("user%010d", driver.Scattered(int64(n+1))))
	w.number[w.names[n]] = n
	return n
}

// register is a field of a record, as histories call it.
func (w *records) register(record, field int) string {
	return fmt.Sprintf("%sycsb/%s/%d", driver.SlotPrefix(record%w.Slots), w.names[record], field)
}

// text is what a field holds: a number with zeros before it, 100 characters.
func text(n int64) string { return fmt.Sprintf("%0100d", n) }

func (w *records) Setup(t env.Task, c *driver.Client) error {
	w.nameInitialRecords()
	if err := driver.AwaitNodes(t, c); err != nil {
		return err
	}
	if w.Preloaded {
		if w.Workload == "c" { // it only reads, and the check of registers needs a write
			return w.modify(t, c, 0, 0).Err
		}
		return nil
	}
	if w.Locality != "" {
		if err := w.addRegions(t, c); err != nil {
			return err
		}
	}
	if err := w.ExecSetup(t, c, w.schema()); err != nil {
		return err
	}
	const rows = 50 // of a statement
	for from := 0; from < w.Records; from += rows {
		// One that was answered before, by an attempt of this setup, is written over.
		err := w.TransactUntilOK(t, c, func(x *driver.Transaction) error {
			var values []string
			for i := from; i < min(w.Records, from+rows); i++ {
				row := "('" + w.names[i] + "'"
				for k := range w.Fields {
					v := w.NextValue()
					row += ", '" + text(v) + "'"
					x.Op.Actions = append(x.Op.Actions, history.Action{F: history.Write, Key: w.register(i, k), Arg: history.Int(v)})
				}
				values = append(values, row+")")
			}
			_, err := x.Exec(t, "UPSERT INTO usertable (ycsb_key"+w.fields+") VALUES "+strings.Join(values, ", "))
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *records) Once(t env.Task, c *driver.Client) driver.Outcome {
	if _, ok := w.clients[c.Name()]; !ok {
		w.clients[c.Name()] = len(w.clients)
	}
	me := w.clients[c.Name()]
	kind := w.Deal(c.Rand, me)
	record, field := w.chooseRecord(t, c, me), c.Rand.IntN(w.Fields)
	var o driver.Outcome
	switch kind {
	case ycsb.Read:
		o = w.ExecImplicit(t, c, nil, func(res driver.SQLResult) []history.Action { return w.seen(res.Rows, w.names[record], record) },
			"SELECT ycsb_key"+w.fields+" FROM usertable WHERE ycsb_key = $1", w.names[record])
	case ycsb.Update:
		v := w.NextValue()
		o = w.ExecImplicit(t, c, []history.Action{{F: history.Write, Key: w.register(record, field), Arg: history.Int(v)}}, func(res driver.SQLResult) []history.Action {
			if res.Changed > 0 {
				return nil
			}
			return []history.Action{{F: history.Read, Key: w.register(record, field), Result: history.NoKey()}}
		}, fmt.Sprintf("UPDATE usertable SET field%d = $1 WHERE ycsb_key = $2", field), text(v), w.names[record])
	case ycsb.Insert:
		o = w.insert(t, c)
	case ycsb.Scan:
		o = w.scan(t, c, record, 1+c.Rand.IntN(10))
	case ycsb.Modify:
		o = w.modify(t, c, record, field)
	}
	o.Op.Kind = kind.String()
	return w.CountIfOK(kind.String(), o)
}

func (w *records) insert(t env.Task, c *driver.Client) driver.Outcome {
	record := w.add()
	var writes []history.Action
	args, places := []any{w.names[record]}, "$1"
	for k := range w.Fields {
		v := w.NextValue()
		writes = append(writes, history.Action{F: history.Write, Key: w.register(record, k), Arg: history.Int(v)})
		args, places = append(args, text(v)), places+fmt.Sprintf(", $%d", k+2)
	}
	return w.ExecImplicit(t, c, writes, nil, "INSERT INTO usertable (ycsb_key"+w.fields+") VALUES ("+places+")", args...)
}

// scan reads up to limit records in key order, starting at a record.
func (w *records) scan(t env.Task, c *driver.Client, from, limit int) driver.Outcome {
	known := len(w.names)
	return w.ExecImplicit(t, c, nil, func(res driver.SQLResult) []history.Action {
		return w.scanned(res.Rows, known, w.names[from], len(res.Rows) == limit)
	}, fmt.Sprintf("SELECT ycsb_key%s FROM usertable WHERE ycsb_key >= $1 ORDER BY ycsb_key LIMIT %d", w.fields, limit), w.names[from])
}

// scanned returns the reads of a scan that started at from. Those of the first known records that
// it skipped are absent. If it reached its limit, it says nothing about keys after its last row.
func (w *records) scanned(rows [][]string, known int, from string, limited bool) []history.Action {
	actions := w.seen(rows, from, -1)
	found := map[string]bool{}
	for _, row := range rows {
		found[row[0]] = true
	}
	for i, name := range w.names[:known] {
		if name >= from && !found[name] && (!limited || name < rows[len(rows)-1][0]) {
			actions = append(actions, w.absent(i)...)
		}
	}
	return actions
}

// modify reads a record and writes one of its fields, in one transaction.
func (w *records) modify(t env.Task, c *driver.Client, record, field int) driver.Outcome {
	return w.Transact(t, c, driver.TxnOptions{Name: "read-modify-write", Priority: w.DrawPriority(c)}, func(x *driver.Transaction) error {
		res, err := x.Exec(t, "SELECT ycsb_key"+w.fields+" FROM usertable WHERE ycsb_key = $1 FOR UPDATE", w.names[record])
		if err != nil {
			return err
		}
		for _, a := range w.seen(res.Rows, w.names[record], record) {
			x.Record(a)
		}
		if len(res.Rows) == 0 {
			return nil
		}
		v := w.NextValue()
		x.Record(history.Action{F: history.Write, Key: w.register(record, field), Arg: history.Int(v)})
		_, err = x.Exec(t, fmt.Sprintf("UPDATE usertable SET field%d = $1 WHERE ycsb_key = $2", field), text(v), w.names[record])
		return err
	})
}

func (w *records) absent(record int) (all []history.Action) {
	for k := range w.Fields {
		all = append(all, history.Action{F: history.Read, Key: w.register(record, k), Result: history.NoKey()})
	}
	return all
}

// seen are the reads that rows stand for, whose names begin with from. If only one record was asked for and there is no row, it is absent.
func (w *records) seen(rows [][]string, from string, only int) []history.Action {
	if len(rows) == 0 && only >= 0 {
		return w.absent(only)
	}
	all := []history.Action{}
	for _, row := range rows {
		record, ok := w.number[row[0]]
		if !ok || only >= 0 && record != only || row[0] < from {
			w.Malformed = append(w.Malformed, fmt.Sprintf("%q was read where %q was asked for", row[0], from))
			continue
		}
		for k, field := range row[1:] {
			n, err := strconv.ParseInt(field, 10, 64)
			if err != nil || len(field) != 100 {
				w.Malformed = append(w.Malformed, fmt.Sprintf("field%d of %s holds %q, which no client wrote", k, row[0], field))
			}
			all = append(all, history.Action{F: history.Read, Key: w.register(record, k), Result: history.Int(n)})
		}
	}
	return all
}

// ReadBack reads all records.
func (w *records) ReadBack(t env.Task, c *driver.Client, slot int) error {
	if slot > 0 {
		return nil
	}
	return w.TransactUntilOK(t, c, func(x *driver.Transaction) error {
		res, err := x.Exec(t, "SELECT ycsb_key"+w.fields+" FROM usertable")
		if err != nil {
			return err
		}
		for _, a := range w.scanned(res.Rows, len(w.names), "", false) {
			x.Record(a)
		}
		return nil
	})
}

func (w *records) Wants() (all []string) {
	for _, k := range w.Does() {
		all = append(all, k.String())
	}
	return all
}

func (w *records) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	w.nameInitialRecords()
	var keys []string
	for i := range w.names {
		for k := range w.Fields {
			keys = append(keys, w.register(i, k))
		}
	}
	o := checker.Options{Keys: keys, Universe: keys, SkewExceeded: ctx.Skewed}
	if w.Preloaded {
		o.Initial = w.initialRegisters()
	}
	return plant.Registers(driver.Restrict(h, "ycsb"), o)
}
