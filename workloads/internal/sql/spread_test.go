package sql

import (
	"errors"
	"regexp"
	"strconv"
	"testing"

	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

var insertedRange = regexp.MustCompile(`generate_series\((\d+), (\d+)\)`)

// slowDatabase fails each insert of more than 20 rows, and every third statement.
type slowDatabase struct {
	driver.Txns
	statements int
	rows       map[int]bool
}

func (d *slowDatabase) Exec(_ env.Task, sql string, _ ...any) (driver.SQLResult, error) {
	d.statements++
	if d.statements%3 == 0 {
		return driver.SQLResult{}, errors.New("connection lost")
	}
	if m := insertedRange.FindStringSubmatch(sql); m != nil {
		first, _ := strconv.Atoi(m[1])
		last, _ := strconv.Atoi(m[2])
		if last-first >= 20 {
			return driver.SQLResult{}, errors.New("timeout")
		}
		for id := first; id <= last; id++ {
			d.rows[id] = true
		}
	}
	return driver.SQLResult{}, nil
}

func TestAccountsLoadInSmallerStepsAfterFailure(t *testing.T) {
	db := &slowDatabase{rows: map[int]bool{}}
	w := newDistributed(driver.NewBase("distributed", driver.Params{}))
	for attempt := 0; w.loadAccounts(nil, &driver.Client{KV: db}) != nil; attempt++ {
		if attempt == 30 {
			t.Fatalf("the set-up does not finish, and %d accounts exist", len(db.rows))
		}
	}
	if len(db.rows) != spreadAccounts || !db.rows[0] || !db.rows[spreadAccounts-1] {
		t.Errorf("%d accounts exist, want %d", len(db.rows), spreadAccounts)
	}
}
