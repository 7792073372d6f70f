package tpcc

import (
	"fmt"
	"strings"
)

// tables are the nine, with their indexes. History has no key of its own.
var tables = [...]string{
	`warehouse (w_id INT PRIMARY KEY, w_name VARCHAR(10), w_street_1 VARCHAR(20), w_street_2 VARCHAR(20), w_city VARCHAR(20), w_state CHAR(2), w_zip CHAR(9),
  w_tax DECIMAL(4,4), w_ytd DECIMAL(12,2))`,
	`district (d_id INT, d_w_id INT, d_name VARCHAR(10), d_street_1 VARCHAR(20), d_street_2 VARCHAR(20), d_city VARCHAR(20), d_state CHAR(2), d_zip CHAR(9),
  d_tax DECIMAL(4,4), d_ytd DECIMAL(12,2), d_next_o_id INT, PRIMARY KEY (d_w_id, d_id))`,
	`customer (c_id INT, c_d_id INT, c_w_id INT, c_first VARCHAR(16), c_middle CHAR(2), c_last VARCHAR(16), c_street_1 VARCHAR(20), c_street_2 VARCHAR(20),
  c_city VARCHAR(20), c_state CHAR(2), c_zip CHAR(9), c_phone CHAR(16), c_since TIMESTAMP, c_credit CHAR(2), c_credit_lim DECIMAL(12,2), c_discount DECIMAL(4,4),
  c_balance DECIMAL(12,2), c_ytd_payment DECIMAL(12,2), c_payment_cnt INT, c_delivery_cnt INT, c_data VARCHAR(500),
  PRIMARY KEY (c_w_id, c_d_id, c_id), INDEX customer_name (c_w_id, c_d_id, c_last, c_first))`,
	`history (h_c_id INT, h_c_d_id INT, h_c_w_id INT, h_d_id INT, h_w_id INT, h_date TIMESTAMP, h_amount DECIMAL(6,2), h_data VARCHAR(24))`,
	`new_order (no_o_id INT, no_d_id INT, no_w_id INT, PRIMARY KEY (no_w_id, no_d_id, no_o_id))`,
	`orders (o_id INT, o_d_id INT, o_w_id INT, o_c_id INT, o_entry_d TIMESTAMP, o_carrier_id INT, o_ol_cnt INT, o_all_local INT,
  PRIMARY KEY (o_w_id, o_d_id, o_id), INDEX orders_customer (o_w_id, o_d_id, o_c_id, o_id))`,
	`order_line (ol_o_id INT, ol_d_id INT, ol_w_id INT, ol_number INT, ol_i_id INT, ol_supply_w_id INT, ol_delivery_d TIMESTAMP, ol_quantity INT,
  ol_amount DECIMAL(6,2), ol_dist_info CHAR(24), PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number))`,
	`item (i_id INT PRIMARY KEY, i_im_id INT, i_name VARCHAR(24), i_price DECIMAL(5,2), i_data VARCHAR(50))`,
	`stock (s_i_id INT, s_w_id INT, s_quantity INT, s_dist_01 CHAR(24), s_dist_02 CHAR(24), s_dist_03 CHAR(24), s_dist_04 CHAR(24), s_dist_05 CHAR(24),
  s_dist_06 CHAR(24), s_dist_07 CHAR(24), s_dist_08 CHAR(24), s_dist_09 CHAR(24), s_dist_10 CHAR(24), s_ytd INT, s_order_cnt INT, s_remote_cnt INT,
  s_data VARCHAR(50), PRIMARY KEY (s_w_id, s_i_id))`,
}

// divided are the tables whose ranges begin with a warehouse: those that new orders and payments write most.
var divided = [...]string{"district", "customer", "orders", "order_line", "stock"}

// maxSplits is how many warehouses begin a range of their own: each takes its time.
const maxSplits = 8

// Schema returns idempotent statements that create and split the tables.
func (o Options) Schema() []string {
	var all []string
	for _, t := range tables {
		if o.Partition != "" && strings.HasPrefix(t, "history ") {
			t = strings.TrimSuffix(t, ")") + ", h_id INT NOT VISIBLE DEFAULT unique_rowid(), PRIMARY KEY (h_w_id, h_id))"
		}
		all = append(all, "CREATE TABLE IF NOT EXISTS "+t)
	}
	if o.Partition != "" {
		return append(all, o.partitionStatements()...)
	}
	var at []string
	for w := 2; w <= o.Warehouses && len(at) < maxSplits; w += max(1, o.Warehouses/maxSplits) {
		at = append(at, fmt.Sprintf("(%d)", w))
	}
	if len(at) == 0 {
		return all
	}
	for _, t := range divided {
		all = append(all, "ALTER TABLE "+t+" SPLIT AT VALUES "+strings.Join(at, ", "))
	}
	return all
}
