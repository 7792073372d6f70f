package sql

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/verdict/plant"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// emails are addresses that many clients want for themselves. Each belongs to one row at most: in users a unique index says so, in members
// a constraint that no index enforces. To the history an address is a register that holds the number of its row:
//
//	INSERT   a compare-and-set from nothing; 23505 is a read that found a row
//	UPDATE   moves a row from one address to another
//	DELETE   makes an address free
//
// That registers are linearizable then says that who was told "inserted" owns the address until it is freed, and that who was told
// 23505 finds a row.
type emails struct {
	*driver.Base
	addresses []string
}

// Kinds of what is done to addresses.
const (
	kindSignUp   = "address taken by INSERT"
	kindTaken    = "address refused with 23505"
	kindConflict = "address refused by ON CONFLICT"
	kindOver     = "address taken over by ON CONFLICT"
	kindMoved    = "address changed by UPDATE"
	kindFreed    = "address freed by DELETE"
	kindFound    = "address looked up"
	kindListed   = "list of all addresses"
)

func newEmails(b *driver.Base) *emails {
	w := &emails{Base: b}
	for i := range b.Keys {
		w.addresses = append(w.addresses, fmt.Sprintf("%smail/%03d@example.org", driver.SlotPrefix(i%b.Slots), i))
	}
	return w
}

// table is where an address belongs.
func (w *emails) table(i int) string { return [...]string{"users", "members"}[i/w.Slots%2] }

func (w *emails) Setup(t env.Task, c *driver.Client) error {
	splits := ""
	for slot := 1; slot < w.Slots; slot += 3 {
		splits += fmt.Sprintf(", ('%s')", driver.SlotPrefix(slot))
	}
	list := []string{
		"CREATE TABLE IF NOT EXISTS users (id INT PRIMARY KEY, email STRING NOT NULL CHECK (email <> ''), UNIQUE INDEX by_email (email))",
		"CREATE TABLE IF NOT EXISTS members (id INT PRIMARY KEY, email STRING NOT NULL CHECK (email <> ''), UNIQUE WITHOUT INDEX (email), INDEX by_email (email))",
		driver.SplitInQuarters("users"),
	}
	if splits != "" {
		list = append(list, "ALTER INDEX users@by_email SPLIT AT VALUES "+splits[2:], "ALTER INDEX members@by_email SPLIT AT VALUES "+splits[2:])
	}
	return w.ExecSetup(t, c, list)
}

// other is another address of the same table; -1: there is none.
func (w *emails) other(c *driver.Client, i int) int {
	var all []int
	for j := range w.addresses {
		if j != i && w.table(j) == w.table(i) {
			all = append(all, j)
		}
	}
	if len(all) == 0 {
		return -1
	}
	return all[c.Rand.IntN(len(all))]
}

// Once does one transaction with an address, or two.
func (w *emails) Once(t env.Task, c *driver.Client) driver.Outcome {
	i := driver.HotOr(c.Rand, len(w.addresses), w.Hot, w.HotPercent)
	j, index := w.other(c, i), c.Rand.IntN(2) == 0
	what := w.Choose(c, sampling.Weighted(c.Rand, 30, 10, 8, 10, 14, 16, 4, 8), w.duties())
	if what == 7 {
		return w.alone(t, c, i)
	}
	return w.Transact(t, c, driver.TxnOptions{Name: "email", Priority: w.DrawPriority(c)}, func(x *driver.Transaction) error {
		switch {
		case what == 1:
			return w.unlessThere(t, x, i, index)
		case what == 2:
			return w.takeOver(t, x, i)
		case what == 3 && j >= 0:
			return w.move(t, x, i, j, index)
		case what == 4:
			return w.free(t, x, i)
		case what == 5:
			x.Count(kindFound)
			_, err := w.find(t, x, i, index)
			return err
		case what == 6:
			x.Count(kindListed)
			return w.read(t, x, w.table(i), index, func(int) bool { return true })
		}
		return w.signUp(t, x, i, index)
	})
}

// alone inserts a row in an implicit transaction, which may commit in one phase.
func (w *emails) alone(t env.Task, c *driver.Client, i int) driver.Outcome {
	id := driver.Scattered(w.NextValue())
	o := w.ExecImplicit(t, c, []history.Action{w.taking(i, id)}, nil, "INSERT INTO "+w.table(i)+" (id, email) VALUES ($1, $2)", id, w.addresses[i])
	return w.CountIfOK(kindSignUp, o)
}

// taking is what a history says of a row that takes a free address.
func (w *emails) taking(i int, id int64) history.Action {
	return history.Action{F: history.CAS, Key: w.addresses[i], Expect: history.NoKey(), Arg: history.Int(id)}
}

// signUp inserts a row. If the address is taken, the row that has it must be there for the same transaction.
func (w *emails) signUp(t env.Task, x *driver.Transaction, i int, index bool) error {
	id := driver.Scattered(w.NextValue())
	_, code, err := x.Try(t, "INSERT INTO "+w.table(i)+" (id, email) VALUES ($1, $2)", id, w.addresses[i])
	if err != nil || code == "" {
		x.Count(kindSignUp)
		x.Record(w.taking(i, id))
		return err
	}
	x.Count(kindTaken)
	return w.refused(t, x, i, index, code)
}

// refused looks for the row for whose sake an address was refused.
func (w *emails) refused(t env.Task, x *driver.Transaction, i int, index bool, why string) error {
	found, err := w.find(t, x, i, index)
	if err == nil && !found {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("%s was refused (%s), and no row has it", w.addresses[i], why))
	}
	return err
}

func (w *emails) unlessThere(t env.Task, x *driver.Transaction, i int, index bool) error {
	id := driver.Scattered(w.NextValue())
	res, err := x.Exec(t, "INSERT INTO "+w.table(i)+" (id, email) VALUES ($1, $2) ON CONFLICT (email) DO NOTHING", id, w.addresses[i])
	if err != nil || res.Changed == 1 {
		x.Record(w.taking(i, id))
		return err
	}
	x.Count(kindConflict)
	return w.refused(t, x, i, index, "ON CONFLICT")
}

// takeOver gives an address to a new row number, whether it is taken or free.
func (w *emails) takeOver(t env.Task, x *driver.Transaction, i int) error {
	id := driver.Scattered(w.NextValue())
	x.Count(kindOver)
	_, err := x.Exec(t, "INSERT INTO "+w.table(i)+" (id, email) VALUES ($1, $2) ON CONFLICT (email) DO UPDATE SET id = excluded.id", id, w.addresses[i])
	x.Record(history.Action{F: history.Write, Key: w.addresses[i], Arg: history.Int(id)})
	return err
}

// move changes the address of a row, and its number.
func (w *emails) move(t env.Task, x *driver.Transaction, i, j int, index bool) error {
	id := driver.Scattered(w.NextValue())
	res, code, err := x.Try(t, "UPDATE "+w.table(i)+" SET email = $1, id = $2 WHERE email = $3", w.addresses[j], id, w.addresses[i])
	switch {
	case err != nil:
		return err
	case code != "":
		x.Count(kindTaken)
		return w.refused(t, x, j, index, code)
	case res.Changed == 0:
		x.Record(history.Action{F: history.Read, Key: w.addresses[i], Result: history.NoKey()})
		return nil
	}
	x.Count(kindMoved)
	x.Record(history.Action{F: history.Delete, Key: w.addresses[i]})
	x.Record(w.taking(j, id))
	return nil
}

// free deletes the row of an address. Where there is none nothing is written, and the statement is a read.
func (w *emails) free(t env.Task, x *driver.Transaction, i int) error {
	res, err := x.Exec(t, "DELETE FROM "+w.table(i)+" WHERE email = $1", w.addresses[i])
	if err == nil && res.Changed == 0 {
		x.Record(history.Action{F: history.Read, Key: w.addresses[i], Result: history.NoKey()})
		return nil
	}
	x.Count(kindFreed)
	x.Record(history.Action{F: history.Delete, Key: w.addresses[i]})
	return err
}

// from is a table by one of its indexes.
func from(table string, index bool) string {
	if index {
		return table + "@by_email"
	}
	return table + "@primary"
}

// find looks an address up, by the index or by a scan of all rows.
func (w *emails) find(t env.Task, x *driver.Transaction, i int, index bool) (found bool, err error) {
	res, err := x.Exec(t, "SELECT id FROM "+from(w.table(i), index)+" WHERE email = $1", w.addresses[i])
	if err != nil {
		return false, err
	}
	return w.recordOwner(x, i, res), nil
}

// recordOwner records the result of looking up an address, and reports whether a row has it.
func (w *emails) recordOwner(x *driver.Transaction, i int, res driver.SQLResult) bool {
	if len(res.Rows) > 1 {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("%s belongs to %d rows: %v", w.addresses[i], len(res.Rows), res.Rows))
	}
	v := history.NoKey()
	if len(res.Rows) > 0 {
		v = x.ParseNumber(res.Rows[0][0])
	}
	x.Record(history.Action{F: history.Read, Key: w.addresses[i], Result: v})
	return len(res.Rows) > 0
}

// read reads a table, and notes what it says of some of its addresses.
func (w *emails) read(t env.Task, x *driver.Transaction, table string, index bool, which func(i int) bool) error {
	res, err := x.Exec(t, "SELECT email, id FROM "+from(table, index))
	if err != nil {
		return err
	}
	have := map[string]history.Value{}
	for _, row := range res.Rows {
		if _, twice := have[row[0]]; twice {
			x.Contradictions = append(x.Contradictions, fmt.Sprintf("%s belongs to two rows of %s", row[0], table))
		}
		if !slices.Contains(w.addresses, row[0]) {
			x.Contradictions = append(x.Contradictions, fmt.Sprintf("%s has an address that no client wrote: %s", table, row[0]))
		}
		have[row[0]] = x.ParseNumber(row[1])
	}
	for i, a := range w.addresses {
		if w.table(i) != table || !which(i) {
			continue
		}
		v, there := have[a]
		if !there {
			v = history.NoKey()
		}
		x.Record(history.Action{F: history.Read, Key: a, Result: v})
	}
	return nil
}

// ReadBack reads the addresses of a slot by both indexes.
func (w *emails) ReadBack(t env.Task, c *driver.Client, slot int) error {
	return w.TransactUntilOK(t, c, func(x *driver.Transaction) error {
		for _, table := range []string{"users", "members"} {
			for _, index := range []bool{false, true} {
				if err := w.read(t, x, table, index, func(i int) bool { return i%w.Slots == slot }); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func (w *emails) duties() []driver.Requirement {
	return []driver.Requirement{{Kind: kindSignUp, Choice: 0}, {Kind: kindTaken, Choice: 0}, {Kind: kindConflict, Choice: 1}, {Kind: kindOver, Choice: 2}, {Kind: kindMoved, Choice: 3}, {Kind: kindFreed, Choice: 4}, {Kind: kindFound, Choice: 5}, {Kind: kindListed, Choice: 6}}
}

func (w *emails) Wants() []string {
	return driver.KindsOf(w.duties())
}

func (w *emails) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	// Rows of one address have different index keys if they differ in region, or if the index is not unique.
	o := checker.Options{Keys: w.addresses, Universe: w.addresses, SkewExceeded: ctx.Skewed, ReinsertAtSameTimestamp: true}
	return plant.Registers(driver.Restrict(h, "mail"), o)
}
