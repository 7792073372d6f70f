package sqltest_test

import (
	"fmt"

	"simulacrum/cluster"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/sqlgen/queries"
)

func openMemoryDatabase() (queries.Client, error) {
	return recovering{cluster.OpenInMemory("", 0)}, nil
}

// recovering returns a panic as an internal error, so that the caller can reduce the statement.
type recovering struct{ queries.Client }

func (c recovering) Exec(sql string) (a queries.Answer, err error) {
	defer func() {
		if p := recover(); p != nil {
			a = queries.Answer{Code: string(sqlstate.Internal), Message: fmt.Sprint("panic: ", p)}
		}
	}()
	return c.Client.Exec(sql)
}
