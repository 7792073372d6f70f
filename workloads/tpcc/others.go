package tpcc

import "fmt"

func (t *Terminal) payment(j *Job) func(*attempt) {
	w, d, amount := t.Home, j.District, Money(between(t.Rand, 100, 500_000))
	if t.chance(min(100, t.Remote*3/2)) {
		w, d = t.other(), int(between(t.Rand, 1, t.Districts))
		j.Remote = w != t.Home
	}
	who, home, district := t.customer(w, d), int64(t.Home), int64(j.District)
	return func(x *attempt) {
		x.exec("UPDATE warehouse SET w_ytd = w_ytd + $1 WHERE w_id = $2", amount, home)
		rows := x.exec("SELECT w_name, w_street_1, w_street_2, w_city, w_state, w_zip FROM warehouse WHERE w_id = $1", home)
		from := x.value(rows, "warehouse %d", home)
		x.exec("UPDATE district SET d_ytd = d_ytd + $1 WHERE d_w_id = $2 AND d_id = $3", amount, home, district)
		rows = x.exec("SELECT d_name, d_street_1, d_street_2, d_city, d_state, d_zip FROM district WHERE d_w_id = $1 AND d_id = $2", home, district)
		of := x.value(rows, "district %d", district)
		id := who.find(x)
		who.pay(x, id, amount, home, district)
		x.exec("INSERT INTO history (h_c_id, h_c_d_id, h_c_w_id, h_d_id, h_w_id, h_date, h_amount, h_data) VALUES ($1, $2, $3, $4, $5, now(), $6, $7)",
			id, int64(who.d), int64(who.w), district, home, amount, from+"    "+of)
	}
}

// pay subtracts an amount from a customer's balance. With bad credit, it also notes that in c_data.
func (c chosen) pay(x *attempt, id int64, amount Money, w, d int64) {
	rows := x.exec("SELECT c_credit, c_balance, c_last, c_credit_lim, c_discount, c_since FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3 FOR UPDATE", int64(c.w), int64(c.d), id)
	credit := x.value(rows, "customer %d", id)
	set := "UPDATE customer SET c_balance = c_balance - $1, c_ytd_payment = c_ytd_payment + $1, c_payment_cnt = c_payment_cnt + 1"
	args := []any{amount, int64(c.w), int64(c.d), id}
	if credit == "BC" {
		set += ", c_data = substr($5 || c_data, 1, 500)"
		args = append(args, fmt.Sprintf("%d %d %d %d %d %s, ", id, c.d, c.w, d, w, amount))
	}
	x.exec(set+" WHERE c_w_id = $2 AND c_d_id = $3 AND c_id = $4", args...)
}

func (t *Terminal) orderStatus(j *Job) func(*attempt) {
	who := t.customer(t.Home, j.District)
	return func(x *attempt) {
		id := who.find(x)
		w, d := int64(who.w), int64(who.d)
		rows := x.exec("SELECT c_balance, c_first, c_middle, c_last FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3", w, d, id)
		x.value(rows, "customer %d", id)
		rows = x.exec("SELECT o_id, o_carrier_id, o_entry_d, o_ol_cnt FROM orders WHERE o_w_id = $1 AND o_d_id = $2 AND o_c_id = $3 ORDER BY o_id DESC LIMIT 1", w, d, id)
		order := x.number(x.value(rows, "an order of customer %d", id))
		last := rows
		rows = x.exec("SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3", w, d, order)
		if x.Err != nil {
			return
		}
		carrier, count := last[0][1], last[0][3]
		if got := fmt.Sprint(len(rows)); got != count {
			x.wrong = append(x.wrong, fmt.Sprintf("order %d of district %d in warehouse %d has %s lines, and %s were read", order, d, w, count, got))
		}
		for _, l := range rows {
			if (l[4] == "NULL") != (carrier == "NULL") {
				x.wrong = append(x.wrong, fmt.Sprintf("order %d of district %d in warehouse %d has the carrier %s, and a line was delivered at %s", order, d, w, carrier, l[4]))
			}
		}
	}
}

func (t *Terminal) delivery(j *Job) func(*attempt) {
	carrier := between(t.Rand, 1, 10)
	return func(x *attempt) {
		for d := 1; d <= t.Districts; d++ {
			deliver(x, int64(t.Home), int64(d), carrier)
		}
	}
}

// deliver delivers the oldest order of a district that is not delivered, if there is one.
func deliver(x *attempt, w, d, carrier int64) {
	rows := x.exec("SELECT no_o_id FROM new_order WHERE no_w_id = $1 AND no_d_id = $2 ORDER BY no_o_id LIMIT 1 FOR UPDATE", w, d)
	if len(rows) == 0 {
		return
	}
	order := x.number(rows[0][0])
	x.exec("DELETE FROM new_order WHERE no_w_id = $1 AND no_d_id = $2 AND no_o_id = $3", w, d, order)
	rows = x.exec("SELECT o_c_id FROM orders WHERE o_w_id = $1 AND o_d_id = $2 AND o_id = $3", w, d, order)
	customer := x.number(x.value(rows, "order %d of district %d in warehouse %d", order, d, w))
	x.exec("UPDATE orders SET o_carrier_id = $1 WHERE o_w_id = $2 AND o_d_id = $3 AND o_id = $4", carrier, w, d, order)
	rows = x.exec("SELECT sum(ol_amount) FROM order_line WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3", w, d, order)
	if x.Err != nil {
		return
	}
	total, err := parseMoney(rows[0][0])
	if err != nil {
		x.fail(&Missing{fmt.Sprintf("the lines of order %d of district %d in warehouse %d", order, d, w)})
	}
	x.exec("UPDATE order_line SET ol_delivery_d = now() WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3", w, d, order)
	x.exec("UPDATE customer SET c_balance = c_balance + $1, c_delivery_cnt = c_delivery_cnt + 1 WHERE c_w_id = $2 AND c_d_id = $3 AND c_id = $4", total, w, d, customer)
}

func (t *Terminal) stockLevel(j *Job) func(*attempt) {
	w, d, low := int64(t.Home), int64(j.District), between(t.Rand, 10, 20)
	return func(x *attempt) {
		rows := x.exec("SELECT d_next_o_id FROM district WHERE d_w_id = $1 AND d_id = $2", w, d)
		next := x.number(x.value(rows, "district %d", d))
		x.exec(`SELECT count(DISTINCT s_i_id) FROM order_line, stock WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id < $3 AND ol_o_id >= $3 - 20
  AND s_w_id = $1 AND s_i_id = ol_i_id AND s_quantity < $4`, w, d, next, low)
	}
}
