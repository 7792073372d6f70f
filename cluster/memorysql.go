package cluster

import (
	"strconv"
	"strings"

	"simulacrum/db/sql/client"
	"simulacrum/db/sql/memdb"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/workloads/queries"
)

// OpenInMemory returns an empty database that runs the optimizer and the operators of the cluster
// over tables in memory. region is where its gateway pretends to be, and batchRows is the size of
// the batches between operators, or 0 for the default.
func OpenInMemory(region string, batchRows int) queries.Client {
	db := memdb.New()
	db.Config.Settings.Region, db.Sizes.BatchRows = region, int64(batchRows)
	return memoryClient{db}
}

// OpenInMemory lets a workload call the function of the same name.
func (s *Session) OpenInMemory(region string, batchRows int) queries.Client {
	return OpenInMemory(region, batchRows)
}

type memoryClient struct{ db *memdb.DB }

// Exec implements queries.Client. It handles the session variables that the oracles set, because
// the database has no sessions.
func (c memoryClient) Exec(sql string) (a queries.Answer, err error) {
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
	if strings.HasPrefix(sql, "SET database = ") { // there is only one
		return a, nil
	}
	r, err := c.db.Exec(sql)
	if err != nil {
		e := sqlstate.As(err)
		return queries.Answer{Code: string(e.Code), Message: e.Message}, nil
	}
	return queries.Answer{Rows: (&client.Result{Values: r.Rows, Types: r.Types}).Texts()}, nil
}
