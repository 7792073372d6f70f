package tpcc

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"strconv"
	"strings"
)

// firstPayment is what each customer has paid after loading.
const firstPayment = Money(1000)

// Rows iterates over the rows that Load would leave: the name of a table, and a tuple as in VALUES.
func (o Options) Rows(r *rand.Rand) iter.Seq2[string, string] {
	return func(yield func(table, row string) bool) {
		for i := 1; i <= o.Items; i++ {
			if !yield("item", itemRow(r, i)) {
				return
			}
		}
		for w := 1; w <= o.Warehouses && o.warehouseRows(r, w, yield); w++ {
		}
	}
}

// warehouseRows yields the rows of one warehouse, and reports whether yield wants more.
func (o Options) warehouseRows(r *rand.Rand, w int, yield func(table, row string) bool) bool {
	paid := firstPayment * Money(o.Customers)
	if !yield("warehouse", warehouseRow(r, w, paid*Money(o.Districts))) {
		return false
	}
	for i := 1; i <= o.Items; i++ {
		if !yield("stock", stockRow(r, w, i)) {
			return false
		}
	}
	for d := 1; d <= o.Districts; d++ {
		if !yield("district", districtRow(r, w, d, paid, o.Customers+1)) {
			return false
		}
		for _, t := range o.customerRows(r, w, d, 1, o.Customers) {
			for _, row := range t.rows {
				if !yield(t.name, row) {
					return false
				}
			}
		}
	}
	return true
}

func itemRow(r *rand.Rand, i int) string {
	return fmt.Sprintf("(%d, %d, '%s', %s, '%s')", i, between(r, 1, 10_000), letters(r, 14, 24), Money(between(r, 100, 10_000)), data(r))
}

func warehouseRow(r *rand.Rand, w int, paid Money) string {
	return fmt.Sprintf("(%d, '%s', %s, 0.%04d, %s)", w, letters(r, 6, 10), address(r), between(r, 0, 2000), paid)
}

func districtRow(r *rand.Rand, w, d int, paid Money, nextOrder int) string {
	return fmt.Sprintf("(%d, %d, '%s', %s, 0.%04d, %s, %d)", d, w, letters(r, 6, 10), address(r), between(r, 0, 2000), paid, nextOrder)
}

func stockRow(r *rand.Rand, w, i int) string {
	var info [10]string
	for d := range info {
		info[d] = letters(r, 24, 24)
	}
	return fmt.Sprintf("(%d, %d, %d, '%s', 0, 0, 0, '%s')", i, w, between(r, 10, 100), strings.Join(info[:], "', '"), data(r))
}

// tableRows are tuples for one table.
type tableRows struct {
	name string
	rows []string
}

// customerRows draws the customers first to last of a district, each with a payment, an order and
// its lines. The last three of ten orders are not delivered yet.
func (o Options) customerRows(r *rand.Rand, w, d, first, last int) []tableRows {
	var customers, payments, orders, lines, open []string
	for i := first; i <= last; i++ {
		customers = append(customers, o.customer(r, w, d, i))
		payments = append(payments, fmt.Sprintf("(%d, %d, %d, %d, %d, now(), 10.00, '%s')", i, d, w, d, w, letters(r, 12, 24)))
		n, carrier, delivered := int(between(r, minLines, maxLines)), fmt.Sprint(between(r, 1, 10)), "now()"
		if i > o.Customers-o.Undelivered() {
			carrier, delivered = "NULL", "NULL"
			open = append(open, fmt.Sprintf("(%d, %d, %d)", i, d, w))
		}
		// Customers have their first orders in another order than that of their numbers.
		orders = append(orders, fmt.Sprintf("(%d, %d, %d, %d, now(), %s, %d, 1)", i, d, w, o.shuffled(i), carrier, n))
		order, supplier := fmt.Sprintf("(%d, %d, %d, ", i, d, w), strconv.Itoa(w)
		for line := 1; line <= n; line++ {
			amount := Money(0)
			if delivered == "NULL" {
				amount = Money(between(r, 1, 999_999))
			}
			// Half of all rows are lines, for which Sprintf is too slow.
			item := strconv.FormatInt(between(r, 1, o.Items), 10)
			lines = append(lines, order+strconv.Itoa(line)+", "+item+", "+supplier+", "+delivered+", 5, "+amount.String()+", '"+letters(r, 24, 24)+"')")
		}
	}
	return []tableRows{{"customer", customers}, {"history", payments}, {"orders", orders}, {"order_line", lines}, {"new_order", open}}
}
