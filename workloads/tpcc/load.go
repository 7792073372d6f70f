package tpcc

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/sqlclient"
)

// Answer is the outcome of one statement.
type Answer = sqlclient.Result

// Exec runs a statement in a transaction. Args stand for $1, $2 and so on: int64, string or Money.
type Exec func(sql string, args ...any) (Answer, error)

// Txn runs fn as one transaction, again if it must be, and commits it.
type Txn func(fn func(x Exec) error) error

const (
	loadRows   = 200 // rows of an INSERT
	loadOrders = 100 // orders that a transaction loads, with their customers and lines
)

// Load fills the tables. Each transaction preserves the consistency conditions and reads where the
// previous one ended, so Load can be called again after any error.
func (o Options) Load(r *rand.Rand, txn Txn) error {
	l := &loader{txn: txn}
	l.fill("item", "", o.Items, func(i int) string { return itemRow(r, i) })
	for w := 1; w <= o.Warehouses; w++ {
		l.repeat(func(x *attempt) bool {
			if x.queryInt(fmt.Sprintf("SELECT count(*) FROM warehouse WHERE w_id = %d", w)) == 0 {
				x.insertRange("warehouse", w, w, func(w int) string { return warehouseRow(r, w, 0) })
				x.insertRange("district", 1, o.Districts, func(d int) string { return districtRow(r, w, d, 0, 1) })
			}
			return true
		})
		l.fill("stock", fmt.Sprintf(" WHERE s_w_id = %d", w), o.Items, func(i int) string { return stockRow(r, w, i) })
		for d := 1; d <= o.Districts; d++ {
			l.repeat(func(x *attempt) bool { return o.loadCustomers(r, x, w, d) })
		}
	}
	return l.err
}

// loader runs the transactions of Load, and none after the first that fails.
type loader struct {
	txn Txn
	err error
}

// repeat runs step in one transaction after another, until it is done.
func (l *loader) repeat(step func(*attempt) (done bool)) {
	for done := false; !done && l.err == nil; {
		l.err = l.txn(func(send Exec) error {
			_, err := runAttempt(send, func(x *attempt) { done = step(x) })
			return err
		})
	}
}

// fill inserts rows until n of them match the WHERE clause, with one INSERT in each transaction.
func (l *loader) fill(table, where string, n int, row func(i int) string) {
	l.repeat(func(x *attempt) bool {
		have := x.queryInt("SELECT count(*) FROM " + table + where)
		x.insertRange(table, have+1, min(n, have+loadRows), row)
		return have >= n
	})
}

func (x *attempt) queryInt(query string) int {
	return int(x.number(x.value(x.exec(query), "the result of %s", query)))
}

// insert writes rows with as few statements as loadRows allows.
func (x *attempt) insert(table string, rows []string) {
	for chunk := range slices.Chunk(rows, loadRows) {
		x.exec("INSERT INTO " + table + " VALUES " + strings.Join(chunk, ", "))
	}
}

// insertRange generates and inserts the rows numbered first to last.
func (x *attempt) insertRange(table string, first, last int, row func(i int) string) {
	var rows []string
	for i := first; i <= last && x.Err == nil; i++ {
		rows = append(rows, row(i))
	}
	x.insert(table, rows)
}

// loadCustomers loads the next customers of a district, each with a payment, an order and its
// lines. It reports whether the district is full.
func (o Options) loadCustomers(r *rand.Rand, x *attempt, w, d int) bool {
	next := x.queryInt(fmt.Sprintf("SELECT d_next_o_id FROM district WHERE d_w_id = %d AND d_id = %d", w, d))
	if x.Err != nil || next > o.Customers {
		return true
	}
	last := min(o.Customers, next+loadOrders-1)
	for _, t := range o.customerRows(r, w, d, next, last) {
		x.insert(t.name, t.rows)
	}
	paid := firstPayment * Money(last-next+1)
	x.exec(fmt.Sprintf("UPDATE district SET d_next_o_id = %d, d_ytd = d_ytd + %s WHERE d_w_id = %d AND d_id = %d", last+1, paid, w, d))
	x.exec(fmt.Sprintf("UPDATE warehouse SET w_ytd = w_ytd + %s WHERE w_id = %d", paid, w))
	return last == o.Customers
}

// Undelivered is how many orders of a district are not delivered after loading.
func (o Options) Undelivered() int { return o.Customers * 3 / 10 }

// shuffled gives each number up to Customers another one: a stride that has no factor in common with their number.
func (o Options) shuffled(i int) int {
	stride := o.Customers*5/8 | 1
	for gcd(stride, o.Customers) > 1 {
		stride += 2
	}
	return i*stride%o.Customers + 1
}

func gcd(a, b int) int {
	for b > 0 {
		a, b = b, a%b
	}
	return a
}

// customer draws the row of a customer.
func (o Options) customer(r *rand.Rand, w, d, i int) string {
	name, credit := int64(i-1), "GC"
	if i > names {
		name = uneven(r, names, 4) - 1
	}
	if r.IntN(10) == 0 {
		credit = "BC"
	}
	return fmt.Sprintf("(%d, %d, %d, '%s', 'OE', '%s', %s, '%s', now(), '%s', 50000, 0.%04d, -10, 10, 1, 0, '%s')",
		i, d, w, letters(r, 8, 16), lastName(name), address(r), digits(r, 16), credit, between(r, 0, 5000), letters(r, 30, 50))
}
