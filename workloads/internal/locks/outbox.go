package locks

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/workloads/driver"
)

const (
	outboxSchema = "CREATE TABLE IF NOT EXISTS outbox (tx xid8 PRIMARY KEY DEFAULT pg_current_xact_id())"
	// readAllEvents returns one row, which is empty if the outbox is.
	readAllEvents = "SELECT coalesce(string_agg(tx::TEXT, ' ' ORDER BY tx), '') FROM outbox"
)

// outbox is what clients have seen of a table with the IDs of committed transactions. A transaction
// holds a lock on its ID, so a snapshot is only right if such locks survive faults as advisory locks do.
type outbox struct {
	assigned  []int64 // the IDs that clients were given, whether or not they committed
	reads     []outboxRead
	committed []int64 // the rows at the end, in ascending order
}

// outboxRead is the number of rows that a statement found below the xmin of its snapshot.
type outboxRead struct{ xmin, rows int64 }

// parseNumbers returns the integers in a row, which are separated by spaces. It reports other text.
func (w *workload) parseNumbers(row string) (numbers []int64) {
	for field := range strings.FieldsSeq(row) {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			w.unexpected = append(w.unexpected, fmt.Sprintf("the row %q has %q in place of a number", row, field))
		}
		numbers = append(numbers, n)
	}
	return numbers
}

// writeEvent takes a transaction ID, pauses, and inserts its row. The pause must precede the insert:
// a reader would wait for the row's intent, and so find it even with a wrong snapshot.
func (c *client) writeEvent() error {
	row, err := c.query("BEGIN; SELECT pg_current_xact_id()")
	if err != nil {
		return err
	}
	c.w.outbox.assigned = append(c.w.outbox.assigned, c.w.parseNumbers(row)...)
	if err := c.task.Sleep(driver.Exponential(c.Rand, c.w.Think)); err != nil {
		return err
	}
	if _, err := c.query("INSERT INTO outbox DEFAULT VALUES"); err != nil {
		return err
	}
	return c.release(nil, true)
}

// readEvents counts the rows of the transactions that have ended according to the statement's snapshot.
func (c *client) readEvents() error {
	row, err := c.query(`WITH s (x) AS MATERIALIZED (SELECT pg_snapshot_xmin(pg_current_snapshot()))
		SELECT concat_ws(' ', x, (SELECT count(*) FROM outbox WHERE tx < x)) FROM s`)
	if err != nil {
		return err
	}
	if numbers := c.w.parseNumbers(row); len(numbers) == 2 {
		c.w.outbox.reads = append(c.w.outbox.reads, outboxRead{xmin: numbers[0], rows: numbers[1]})
	} else {
		c.w.unexpected = append(c.w.unexpected, fmt.Sprintf("a read of the outbox returned %q", row))
	}
	return nil
}

// tested reports whether a read has found a row.
func (o *outbox) tested() bool {
	return slices.ContainsFunc(o.reads, func(r outboxRead) bool { return r.rows > 0 })
}

// verdict checks that no ID was assigned twice and, if compareReads is set, that no row appeared
// below the xmin of an earlier read.
func (o *outbox) verdict(compareReads bool) checker.Verdict {
	v := checker.Verdict{Check: "transaction-ids", Valid: checker.OK, Summary: fmt.Sprintf("%d IDs were unique", len(o.assigned))}
	for _, id := range repeated(slices.Clone(o.assigned)) {
		v.Details = append(v.Details, fmt.Sprintf("two transactions had the ID %d", id))
	}
	if !compareReads {
		v.Summary += "; snapshots were not checked"
		return v
	}
	v.Summary += fmt.Sprintf(", and %d reads found every row below their snapshot's xmin", len(o.reads))
	for _, r := range o.reads {
		if below, _ := slices.BinarySearch(o.committed, r.xmin); int64(below) != r.rows {
			v.Details = append(v.Details, fmt.Sprintf("a read found %d rows below its xmin %d, but %d such transactions committed", r.rows, r.xmin, below))
		}
	}
	return v
}
