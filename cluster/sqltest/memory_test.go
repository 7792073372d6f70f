package sqltest_test

import (
	"fmt"
	"strconv"
	"strings"

	"simulacrum/db/sql/client"
	"simulacrum/db/sql/memdb"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/workloads/queries"
)

// openMemoryDatabase returns an empty database that runs the cluster's optimizer and operators over
// tables in memory. It has no sequences, no statistics, and
// only one schema.
func openMemoryDatabase() (queries.Client, error) { return memoryClient{memdb.New()}, nil }

type memoryClient struct{ db *memdb.DB }

// Exec implements queries.Client. It returns a panic as an internal error, so that the caller can
// reduce the statement.
func (c memoryClient) Exec(sql string) (a queries.Answer, err error) {
	defer func() {
		if p := recover(); p != nil {
			a = queries.Answer{Code: string(sqlstate.Internal), Message: fmt.Sprint("panic: ", p)}
		}
	}()
	if rules, ok := strings.CutPrefix(sql, "SET optimizer_rules_off = "); ok {
		c.db.Config.Off = map[string]bool{}
		for rule := range strings.SplitSeq(strings.Trim(rules, "'"), ",") {
			c.db.Config.Off[rule] = true
		}
		return a, nil
	}
	if seed, ok := strings.CutPrefix(sql, "SET optimizer_cost_seed = "); ok {
		c.db.Config.Seed, err = strconv.ParseUint(seed, 10, 64)
		return a, err
	}
	r, err := c.db.Exec(sql)
	if err != nil {
		e := sqlstate.As(err)
		return queries.Answer{Code: string(e.Code), Message: e.Message}, nil
	}
	return queries.Answer{Rows: (&client.Result{Values: r.Rows, Types: r.Types}).Texts()}, nil
}
