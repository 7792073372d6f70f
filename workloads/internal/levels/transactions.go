package levels

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/workloads/driver"
)

// lockUnless returns a locking clause that keeps all writers from a row. From the given level on,
// the transaction is correct without one.
func (x *txn) lockUnless(safe level) string {
	if x.level >= safe && x.chance(60) {
		return ""
	}
	return x.oneOf(" FOR UPDATE", " FOR NO KEY UPDATE", " FOR SHARE") + x.oneOf("", "", "", "", " NOWAIT")
}

// useAccounts transfers money or sums it.
func (x *txn) useAccounts() {
	ids, amount := x.Rand.Perm(accounts), 1+x.Rand.IntN(100)
	const credit = "UPDATE accounts SET balance = balance + %d WHERE id = %d"
	switch sampling.Weighted(x.Rand, 3, 3, 2, 1, 4) {
	case 0: // the recheck keeps the balance from becoming negative
		x.begin()
		chosen := fmt.Sprintf(x.oneOf("id + 0 = %d", "id IN (SELECT id FROM accounts WHERE id >= %d ORDER BY id LIMIT 1)"), ids[0])
		if len(x.query("UPDATE accounts SET balance = balance - %d WHERE %s AND balance >= %[1]d RETURNING id", amount, chosen)) > 0 {
			x.query(credit, amount, ids[1])
		}
	case 1:
		x.begin()
		balance := x.number("SELECT balance FROM accounts WHERE id = %d%s", ids[0], x.lockUnless(repeatableRead))
		x.query("UPDATE accounts SET balance = %d WHERE id = %d", balance-min(amount, balance), ids[0])
		x.query(credit, min(amount, balance), ids[1])
	case 2:
		x.query("WITH debit AS (UPDATE accounts SET balance = balance - %d WHERE id = %d AND balance >= %[1]d RETURNING id) "+
			"UPDATE accounts SET balance = balance + %[1]d WHERE id = %[3]d AND EXISTS (SELECT FROM debit)", amount, ids[0], ids[1])
	case 3:
		x.requireTotal(x.number("SELECT (SELECT sum(balance) FROM accounts WHERE id < 2) + (SELECT sum(balance) FROM accounts WHERE id + 0 >= 2 AND balance >= 0)"))
	case 4:
		x.begin()
		sum, lock := 0, x.lockUnless(readCommitted)
		for id := range accounts {
			if id == accounts/2 && lock == "" {
				x.pause(2 * x.w.Think)
			}
			sum += x.number("SELECT balance FROM accounts WHERE id = %d%s", id, lock)
		}
		if x.level > readCommitted || lock != "" {
			x.requireTotal(sum)
		} else if strconv.Itoa(sum) != total {
			x.onCommit(func() { x.w.readSkews++ })
		}
	}
}

func (x *txn) requireTotal(sum int) {
	if strconv.Itoa(sum) != total {
		x.onCommit(func() { x.report("the accounts sum to %d instead of %s", sum, total) })
	}
}

// useFamily changes parents and children. Only the foreign keys prevent orphans.
func (x *txn) useFamily() {
	x.refusals = []string{"23503", "23505"}
	x.runSome(func() string {
		parent, other, table := x.Rand.IntN(parents), x.Rand.IntN(parents), x.preferred(childTables())
		switch sampling.Weighted(x.Rand, 5, 4, 1, 1, 7, 1, 3, 1, 1) {
		case 0:
			return fmt.Sprintf("INSERT INTO parents VALUES (%d, 0), (%d, 0) ON CONFLICT DO NOTHING", parent, other)
		case 1:
			return fmt.Sprintf("DELETE FROM parents WHERE id = %d", parent)
		case 2:
			return fmt.Sprintf("UPDATE parents SET id = %d WHERE id = %d", other, parent)
		case 3:
			return fmt.Sprintf("UPDATE parents SET note = note + 1 WHERE id = %d", parent)
		case 4:
			return fmt.Sprintf("INSERT INTO %s VALUES (%d, %d)", table, x.w.NextValue(), parent)
		case 5:
			return fmt.Sprintf("UPDATE %s SET parent = %d WHERE parent = %d", table, other, parent)
		case 6:
			return x.oneOf("DELETE FROM restricted WHERE true", "DELETE FROM "+table+" WHERE true", "DELETE FROM nulled WHERE parent IS NULL")
		case 7:
			return fmt.Sprintf("SELECT note FROM parents WHERE id = %d FOR %s", parent, x.oneOf("KEY SHARE", "KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"))
		}
		return "SET CONSTRAINTS ALL DEFERRED"
	})
}

// useUnique competes for a few values. Only the unique constraints prevent duplicates. Each round has
// a new value too: writers race only for one that no committed row has, and the others are soon taken.
func (x *txn) useUnique() {
	x.refusals = []string{"23505"}
	x.runSome(func() string {
		table, v := x.preferred(uniqueTables()), x.Rand.IntN(uniqueValues)
		wanted := uniqueValues + x.round
		if x.chance(35) {
			wanted = x.Rand.IntN(uniqueValues)
		}
		switch sampling.Weighted(x.Rand, 5, 1, 2) {
		case 0:
			insert := fmt.Sprintf("INSERT INTO %s VALUES (%d, %d)", table, x.w.NextValue(), wanted)
			if table != "postponed" { // a deferrable constraint cannot be an arbiter
				arbiter := " ON CONFLICT (v)" + uniqueRows(table)
				insert += x.oneOf("", "", arbiter+" DO NOTHING", arbiter+" DO UPDATE SET id = excluded.id")
			}
			return insert
		case 1:
			return fmt.Sprintf("UPDATE %s SET v = %d WHERE v = %d", table, wanted, v)
		}
		if uniqueRows(table) != "" && x.chance(60) {
			return fmt.Sprintf("UPDATE %s SET live = %t WHERE v >= %d", table, x.chance(50), v)
		}
		return fmt.Sprintf("DELETE FROM %s WHERE v >= %d", table, v)
	})
}

// useBookings competes for ranges that move with the round. Only the exclusion constraint prevents overlaps.
func (x *txn) useBookings() {
	x.refusals = []string{"23P01"}
	x.runSome(func() string {
		first := x.round + x.Rand.IntN(6)
		slots := fmt.Sprintf("'[%d,%d]'", first, first+x.Rand.IntN(3))
		switch sampling.Weighted(x.Rand, 6, 1, 1) {
		case 0:
			return fmt.Sprintf("INSERT INTO bookings VALUES (%d, %s)%s", x.w.NextValue(), slots, x.oneOf("", " ON CONFLICT DO NOTHING"))
		case 1:
			return "UPDATE bookings SET slots = " + slots + " WHERE id = (SELECT max(id) FROM bookings)"
		}
		return "DELETE FROM bookings WHERE slots &< " + slots
	})
}

// useSeats deletes and inserts rows under one primary key. A snapshot can then have the old row while
// its transaction writes the new one, and the entry of the old row in the index must not lead there.
func (x *txn) useSeats() {
	x.refusals = []string{"23505"}
	insert := fmt.Sprintf("INSERT INTO seats VALUES (1, %d)", x.w.NextValue())
	switch sampling.Weighted(x.Rand, 2, 1, 1, 4) {
	case 0:
		x.query("DELETE FROM seats WHERE id = 1")
	case 1:
		x.query("%s", insert)
	case 2: // a duplicate of a row that is only locked fails without a wait
		x.begin()
		x.query("SELECT id FROM seats FOR %s", x.oneOf("UPDATE", "SHARE"))
		x.pause(x.w.Think)
	case 3:
		x.begin()
		x.query("SELECT id FROM seats")
		x.pause(x.w.Think / 4)
		x.query("%s", insert)
		if rows := x.query("SELECT concat(holder, note) FROM seats@by_holder"); len(rows) > 1 {
			x.report("one statement has read %d rows with one primary key", len(rows))
		}
	}
}

// pollRows reads rows by their keys, outside a block. The gateway serves a repeated query of this form
// without a transaction. The gateways' observer judges the results.
func (x *txn) pollRows() {
	x.isPoll = true
	table := x.oneOf("balance FROM accounts", "note FROM parents", "on_duty FROM roster", "n FROM careless")
	for range 3 {
		x.query("SELECT %s WHERE id = %d", table, x.Rand.IntN(2))
	}
}

// useRoster takes one of two people off duty if the other is on duty. It locks the other's row but
// does not write it, so only that lock prevents a write skew.
func (x *txn) useRoster() {
	me := x.Rand.IntN(2)
	switch x.Rand.IntN(3) {
	case 0:
		x.runSome(func() string { return fmt.Sprintf("UPDATE roster SET on_duty = true WHERE id = %d", me) })
	case 1:
		x.query("UPDATE roster SET on_duty = false WHERE id = %d AND (SELECT on_duty FROM roster WHERE id = %d%s)", me, 1-me, x.lockUnless(serializable))
	case 2:
		if x.begin(); x.number("SELECT on_duty::int FROM roster WHERE id = %d%s", 1-me, x.lockUnless(serializable)) == 1 {
			x.query("UPDATE roster SET on_duty = false WHERE id = %d", me)
		}
	}
}

// claimJob takes the next turn of a job. There are more jobs than open transactions, so one is always free.
func (x *txn) claimJob() {
	order := x.oneOf("id", "turn", "turn + 0, id")
	next := fmt.Sprintf("FROM jobs ORDER BY %s LIMIT 1 FOR %s SKIP LOCKED", order, x.oneOf("UPDATE", "NO KEY UPDATE"))
	var rows []string
	if x.chance(30) {
		rows = x.query("UPDATE jobs SET turn = turn + 1 WHERE id = (SELECT id %s) RETURNING concat(id, ' ', turn - 1)", next)
		x.claimSkipped(order, rows)
	} else {
		x.begin()
		rows = x.query("SELECT concat(id, ' ', turn) %s", next)
		x.claimSkipped(order, rows)
		if len(rows) == 1 {
			id, turn, _ := strings.Cut(rows[0], " ")
			x.query("UPDATE jobs SET turn = %s + 1 WHERE id = %s", turn, id)
		}
	}
	x.onCommit(func() {
		if len(rows) != 1 {
			x.report("SKIP LOCKED with LIMIT 1 returned %d jobs, although most are free", len(rows))
			return
		}
		if other, taken := x.w.claims[rows[0]]; taken {
			x.report("op %d took the same job and turn: %s", other, rows[0])
		}
		x.w.claims[rows[0]] = x.op.ID
	})
}

// claimSkipped requires a lock on each job before the one that SKIP LOCKED has returned. The client
// knows those jobs only in the order of their IDs. In any order, the gateways' observer requires a
// lock for each request that was refused.
func (x *txn) claimSkipped(order string, rows []string) {
	if order != "id" || len(rows) != 1 {
		return
	}
	id, _, _ := strings.Cut(rows[0], " ")
	taken, _ := strconv.Atoi(id) // the column is an integer
	for skipped := 1; skipped < taken; skipped++ {
		row := fmt.Sprint("/jobs/primary/", skipped)
		err := &driver.SQLError{Code: excuse.CodeLocked, Err: errors.New("SKIP LOCKED left out " + row)}
		x.TolerateClaim(x.op, err, excuse.Claim{From: x.sent, Row: row})
	}
}

// useLists appends to lists and reads them.
func (x *txn) useLists() {
	x.begin()
	group := 0
	if x.level > readCommitted && x.chance(75) {
		group = 1
	}
	actions := make([]history.Action, 2+x.Rand.IntN(3))
	for i := range actions {
		if actions[i] = (history.Action{F: history.Read, Key: strconv.Itoa(group + 2*x.Rand.IntN(2))}); x.chance(40) {
			actions[i].F, actions[i].Arg = history.Append, history.Int(x.w.NextValue())
		}
	}
	recorder := &x.w.lists[group]
	op := recorder.Invoke(x.op.Client, x.op.Gateway, x.Now(), actions...)
	x.onEnd = func(outcome history.Outcome) { recorder.Complete(op, x.Now(), outcome, x.op.Err, history.Timestamp{}) }
	for i, a := range actions {
		if a.F == history.Append {
			x.query("INSERT INTO lists VALUES (%s, '%s') ON CONFLICT (id) DO UPDATE SET elements = lists.elements || ' %[2]s'", a.Key, a.Arg)
		} else if rows := x.query("SELECT elements FROM lists WHERE id = %s", a.Key); x.err == nil {
			actions[i].Result = x.parseList(strings.Join(rows, ","))
		}
	}
}

func (x *txn) parseList(text string) history.Value {
	var elements []int64
	for field := range strings.FieldsSeq(text) {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			x.report("malformed list %q", text)
		}
		elements = append(elements, n)
	}
	return history.List(elements...)
}

// carelessWrite is a committed transaction that read two rows without locks and wrote one of them.
type carelessWrite struct {
	level level
	read  [2]int
	row   int
}

// writeCarelessly produces the lost updates and write skews that weak levels permit.
func (x *txn) writeCarelessly() {
	x.begin()
	w := carelessWrite{level: x.level, row: x.Rand.IntN(2)}
	for id := range w.read {
		w.read[id] = x.number("SELECT n FROM careless WHERE id = %d", id)
	}
	x.query("UPDATE careless SET n = %d WHERE id = %d", x.w.NextValue(), w.row)
	x.onCommit(func() { x.w.careless = append(x.w.careless, w) })
}
