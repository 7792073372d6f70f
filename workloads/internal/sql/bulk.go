package sql

import (
	"errors"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// newBulk returns a job that fills one table. Its size is a little above 100, 1,000 or 10,000 rows,
// because limits in code tend to be round numbers.
func newBulk() job {
	tables := 0
	return job{steps: 1, noun: "table", step: func(t env.Task, c *driver.Client) (*queries.Finding, int, error) {
		tables++ // after a fault the contents are unknown, so each attempt has its own table
		rows := []int{100, 1000, 10_000}[c.Rand.IntN(3)] * (105 + c.Rand.IntN(146)) / 100
		x := queries.Bulk(c.Rand.Uint64(), "bulk"+strconv.Itoa(tables), rows)
		x.Excuses = c.Excuses
		res, err := x.Run(autocommit{t, c})
		if err == nil && res.Finding == nil && !res.Judged {
			err = errors.New("a statement exceeded a limit")
		}
		if err != nil {
			return res.Finding, 0, err
		}
		return res.Finding, 1, nil
	}}
}

// autocommit is a queries.Client whose statements commit by themselves.
type autocommit struct {
	task   env.Task
	client *driver.Client
}

// Exec implements queries.Client.
func (a autocommit) Exec(sql string) (queries.Answer, error) {
	sent := a.client.Now()
	res, err := a.client.KV.(driver.SQL).Exec(a.task, sql)
	a.client.TolerateClaim(nil, err, excuse.Claim{From: sent})
	if code := statementCode(err); code != "" {
		return queries.Answer{Code: code, Message: strings.TrimPrefix(err.Error(), driver.ErrFailed.Error()+"\n")}, nil
	}
	return res, err
}

// resetSession restores the session, which the client's liveness probes use too.
func (a autocommit) resetSession() {
	for _, sql := range []string{"ROLLBACK", "RESET ALL", "SET database = defaultdb"} {
		_, _ = a.Exec(sql) // these fail only if the session has ended
	}
}
