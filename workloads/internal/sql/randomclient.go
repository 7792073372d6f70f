package sql

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// txnClient is a queries.Client within one transaction. It maps BEGIN and ROLLBACK to a savepoint,
// and rolls back to a savepoint after an error so that the transaction can continue.
type txnClient struct {
	task       env.Task
	txn        *driver.Transaction
	savepoints []driver.Savepoint
	settings   []string // the last SET of each variable
	timedOut   *timeout
}

// Exec implements queries.Client.
func (c *txnClient) Exec(sql string) (queries.Answer, error) {
	if len(c.savepoints) == 0 {
		if err := c.savepoint(); err != nil {
			return queries.Answer{}, err
		}
	}
	switch {
	case sql == "BEGIN":
		return queries.Answer{}, c.savepoint()
	case sql == "ROLLBACK":
		err := c.rollBack()
		c.savepoints = c.savepoints[:1]
		return queries.Answer{}, err
	}
	res, err := c.txn.Exec(c.task, sql)
	switch code := statementCode(err); {
	case code != "":
		answer := queries.Answer{Code: code, Message: err.Error()}
		if strings.HasPrefix(code, "XX") { // counts even if the rollback fails
			_ = c.rollBack()
			return answer, nil
		}
		return answer, c.rollBack()
	case strings.HasPrefix(sql, "SET "):
		variable, _, _ := strings.Cut(sql, "=")
		c.settings = append(slices.DeleteFunc(c.settings, func(set string) bool { return strings.HasPrefix(set, variable) }), sql)
	case err != nil && c.task.Err() != nil && !strings.HasPrefix(sql, "EXECUTE"):
		c.timedOut = &timeout{slices.Clone(c.settings), sql}
	}
	return res, err
}

func (c *txnClient) savepoint() error {
	s, err := c.txn.Tx.Savepoint(c.task)
	c.savepoints = append(c.savepoints, s)
	return err
}

// rollBack returns to the last savepoint. That undoes SET, so it repeats the settings.
func (c *txnClient) rollBack() error {
	err := c.txn.Tx.RollbackTo(c.task, c.savepoints[len(c.savepoints)-1])
	if err == nil && len(c.settings) > 0 {
		_, err = c.txn.Tx.(driver.SQLTx).Exec(c.task, strings.Join(c.settings, "; "))
	}
	return err
}

// statementCode returns the SQLSTATE of an error that the statement itself caused. It returns ""
// for success and for errors of connections, nodes, disks or other transactions.
func statementCode(err error) string {
	if code := driver.SQLState(err); code != "" && !excuse.Claimable(excuse.ClaimCode(code, err.Error())) {
		return code
	}
	return ""
}

// timeout is a statement that got no answer in time.
type timeout struct {
	settings []string
	sql      string
}

// maxTimeouts limits the statements that are repeated after the faults have healed.
const maxTimeouts = 6

// hangs repeats the statement on a healed and idle cluster, and reports whether it times out
// twice more. Between regions a correct plan can need more round trips than the client waits for,
// and so can a plan that was deliberately made without the optimizer. Such a statement only has to
// obey statement_timeout.
func (x timeout) hangs(t env.Task, c *driver.Client, b *driver.Base) bool {
	for range 2 {
		expired := false
		b.Transact(t, c, driver.TxnOptions{Name: "repeat"}, func(txn *driver.Transaction) error {
			settings := x.settings
			if c.Regions > 1 || slices.ContainsFunc(settings, func(s string) bool { return strings.HasPrefix(s, "SET optimizer_") }) {
				settings = append(slices.Clone(settings), "SET statement_timeout = '500ms'")
			}
			for _, set := range settings {
				if _, err := txn.Exec(t, "SET LOCAL "+strings.TrimPrefix(set, "SET ")); err != nil {
					return err
				}
			}
			_, err := txn.Exec(t, x.sql)
			expired = err != nil && t.Err() != nil
			return driver.ErrRollback
		})
		if !expired || t.Err() != nil {
			return false
		}
	}
	return true
}

func describeHang(s *generatedSchema, x timeout) string {
	return fmt.Sprint(&queries.Finding{Oracle: "hang", Why: "no answer within the client's time-out, also after the faults had healed",
		Schema: s.stateBefore(nil), Asked: append(slices.Clone(x.settings), x.sql)})
}
