package tpcc

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"simulacrum/workloads/internal/sqlclient"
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

// Load fills the tables. Each of its transactions keeps all conditions, and finds out where the one before it ended: so it can be called again
// after an error, or after one whose outcome is unknown.
func (o Options) Load(r *rand.Rand, txn Txn) error {
	if err := o.loadItems(r, txn); err != nil {
		return err
	}
	for w := 1; w <= o.Warehouses; w++ {
		if err := o.loadWarehouse(r, txn, w); err != nil {
			return err
		}
		for d := 1; d <= o.Districts; d++ {
			for done := false; !done; {
				err := txn(func(x Exec) (err error) {
					done, err = o.loadCustomers(r, x, w, d)
					return err
				})
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// missing says after which number the rows of a table go on.
func missing(x Exec, query string, args ...any) (int, error) {
	a, err := x(query, args...)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(a.Rows[0][0])
}

// insert writes rows with as few statements as their number allows.
func insert(x Exec, table string, rows []string) error {
	for len(rows) > 0 {
		n := min(len(rows), loadRows)
		if _, err := x("INSERT INTO " + table + " VALUES " + strings.Join(rows[:n], ", ")); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// fill inserts rows with numbers up to n, as many in a transaction as one statement takes.
func fill(txn Txn, table, count string, n int, row func(i int) string) error {
	for done := false; !done; {
		err := txn(func(x Exec) error {
			have, err := missing(x, count)
			if done = have >= n; err != nil || done {
				return err
			}
			var rows []string
			for i := have + 1; i <= min(n, have+loadRows); i++ {
				rows = append(rows, row(i))
			}
			return insert(x, table, rows)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (o Options) loadItems(r *rand.Rand, txn Txn) error {
	return fill(txn, "item", "SELECT count(*) FROM item", o.Items, func(i int) string { return itemRow(r, i) })
}

// loadWarehouse loads a warehouse with its stock, and districts without customers.
func (o Options) loadWarehouse(r *rand.Rand, txn Txn, w int) error {
	err := txn(func(x Exec) error {
		have, err := missing(x, fmt.Sprintf("SELECT count(*) FROM warehouse WHERE w_id = %d", w))
		if err != nil || have > 0 {
			return err
		}
		if err := insert(x, "warehouse", []string{warehouseRow(r, w, 0)}); err != nil {
			return err
		}
		var rows []string
		for d := 1; d <= o.Districts; d++ {
			rows = append(rows, districtRow(r, w, d, 0, 1))
		}
		return insert(x, "district", rows)
	})
	if err != nil {
		return err
	}
	return fill(txn, "stock", fmt.Sprintf("SELECT count(*) FROM stock WHERE s_w_id = %d", w), o.Items, func(i int) string { return stockRow(r, w, i) })
}

// loadCustomers loads the next customers of a district, each with a payment, an order and its lines, and reports whether the district is full.
func (o Options) loadCustomers(r *rand.Rand, x Exec, w, d int) (done bool, err error) {
	next, err := missing(x, fmt.Sprintf("SELECT d_next_o_id FROM district WHERE d_w_id = %d AND d_id = %d", w, d))
	if err != nil || next > o.Customers {
		return true, err
	}
	last := min(o.Customers, next+loadOrders-1)
	for _, t := range o.customerRows(r, w, d, next, last) {
		if err := insert(x, t.name, t.rows); err != nil {
			return false, err
		}
	}
	paid := firstPayment * Money(last-next+1)
	_, err = x(fmt.Sprintf("UPDATE district SET d_next_o_id = %d, d_ytd = d_ytd + %s WHERE d_w_id = %d AND d_id = %d", last+1, paid, w, d))
	if err == nil {
		_, err = x(fmt.Sprintf("UPDATE warehouse SET w_ytd = w_ytd + %s WHERE w_id = %d", paid, w))
	}
	return last == o.Customers, err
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
