package tpcc

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ErrUnused is how a new order ends whose last item does not exist: its terminal takes it back, as one of 100 does.
var ErrUnused = errors.New("an item number is not valid")

// Missing says that a row was not there which no transaction deletes.
type Missing struct{ What string }

// Error implements error.
func (m *Missing) Error() string { return m.What + " is not there" }

// line is an item of an order.
type line struct {
	item, supply, quantity int64
}

func (t *Terminal) newOrder(j *Job) func(*attempt) {
	customer := uneven(t.Rand, t.Customers, 4)
	lines := make([]line, between(t.Rand, minLines, maxLines))
	seen := map[int64]bool{}
	for i := range lines {
		l := line{uneven(t.Rand, t.Items, 13), int64(t.Home), between(t.Rand, 1, 10)}
		for seen[l.item] {
			l.item = l.item%int64(t.Items) + 1
		}
		seen[l.item] = true
		lines[i] = l
	}
	if t.chance(t.Remote) {
		lines[t.Rand.IntN(len(lines))].supply = int64(t.other())
		j.Remote = t.Warehouses > 1
	}
	if j.Rollback = t.chance(1); j.Rollback {
		lines[len(lines)-1].item = int64(t.Items) + 1
	}
	// Transactions that lock stock in one order never wait for each other in a circle.
	slices.SortFunc(lines, func(a, b line) int { return int(a.supply-b.supply)*1_000_000 + int(a.item-b.item) })
	order := &order{w: int64(t.Home), d: int64(j.District), c: customer, lines: lines}
	return order.enter
}

// order is one to be entered.
type order struct {
	w, d, c int64
	id      int64
	lines   []line
	prices  map[int64]Money
}

// enter takes the district's next order ID, and inserts the order and its lines.
func (o *order) enter(x *attempt) {
	rows := x.exec("SELECT c_discount, c_last, c_credit, w_tax FROM customer, warehouse WHERE w_id = $1 AND c_w_id = w_id AND c_d_id = $2 AND c_id = $3", o.w, o.d, o.c)
	x.value(rows, "customer %d", o.c)
	rows = x.exec("SELECT d_next_o_id, d_tax FROM district WHERE d_w_id = $1 AND d_id = $2 FOR UPDATE", o.w, o.d)
	next := x.value(rows, "district %d", o.d)
	o.id = x.number(next)
	local := int64(1)
	for _, l := range o.lines {
		if l.supply != o.w {
			local = 0
		}
	}
	x.exec("UPDATE district SET d_next_o_id = $1 + 1 WHERE d_w_id = $2 AND d_id = $3", o.id, o.w, o.d)
	x.exec("INSERT INTO orders (o_id, o_d_id, o_w_id, o_c_id, o_entry_d, o_ol_cnt, o_all_local) VALUES ($1, $2, $3, $4, now(), $5, $6)",
		o.id, o.d, o.w, o.c, int64(len(o.lines)), local)
	x.exec("INSERT INTO new_order (no_o_id, no_d_id, no_w_id) VALUES ($1, $2, $3)", o.id, o.d, o.w)
	o.price(x)
	o.take(x)
}

// list makes "($1, $2), ($3, $4)" of n groups with so many parameters each.
func list(n, each int) string {
	var b strings.Builder
	for i := range n {
		if i > 0 {
			b.WriteString(", ")
		}
		for k := range each {
			b.WriteString(map[bool]string{true: "(", false: ", "}[k == 0] + "$" + strconv.Itoa(i*each+k+1))
		}
		b.WriteString(")")
	}
	return b.String()
}

// price reads the prices of the items. The attempt fails with ErrUnused if one does not exist.
func (o *order) price(x *attempt) {
	var args []any
	for _, l := range o.lines {
		args = append(args, l.item)
	}
	rows := x.exec("SELECT i_id, i_price, i_name, i_data FROM item WHERE i_id IN ("+strings.NewReplacer("(", "", ")", "").Replace(list(len(args), 1))+")", args...)
	if len(rows) < len(o.lines) {
		x.fail(ErrUnused)
	}
	o.prices = map[int64]Money{}
	for _, row := range rows {
		price, err := parseMoney(row[1])
		o.prices[x.number(row[0])] = price
		x.fail(err)
	}
}

// take removes the items from the stock, refills it if it runs low, and inserts the order lines.
func (o *order) take(x *attempt) {
	var args []any
	for _, l := range o.lines {
		args = append(args, l.supply, l.item)
	}
	rows := x.exec(fmt.Sprintf("SELECT s_w_id, s_i_id, s_quantity, s_data, s_dist_%02d FROM stock WHERE (s_w_id, s_i_id) IN (%s) FOR UPDATE", o.d, list(len(o.lines), 2)), args...)
	have := map[[2]string][]string{}
	for _, row := range rows {
		have[[2]string{row[0], row[1]}] = row
	}
	args = nil
	for i, l := range o.lines {
		row := have[[2]string{fmt.Sprint(l.supply), fmt.Sprint(l.item)}]
		if row == nil {
			x.fail(&Missing{fmt.Sprintf("the stock of item %d in warehouse %d", l.item, l.supply)})
			return
		}
		left := x.number(row[2])
		if left -= l.quantity; left < 10 {
			left += 91
		}
		remote := int64(0)
		if l.supply != o.w {
			remote = 1
		}
		x.exec("UPDATE stock SET s_quantity = $1, s_ytd = s_ytd + $2, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + $3 WHERE s_w_id = $4 AND s_i_id = $5",
			left, l.quantity, remote, l.supply, l.item)
		args = append(args, o.id, o.d, o.w, int64(i+1), l.item, l.supply, l.quantity, o.prices[l.item]*Money(l.quantity), row[4])
	}
	x.exec("INSERT INTO order_line (ol_o_id, ol_d_id, ol_w_id, ol_number, ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_dist_info) VALUES "+list(len(o.lines), 9), args...)
}
