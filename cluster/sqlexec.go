package cluster

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"simulacrum/db/sql/client"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

var (
	_ driver.SQL   = (*SQLSession)(nil)
	_ driver.SQLTx = (*sqlTx)(nil)
)

// Exec implements workloads.SQL.
func (s *SQLSession) Exec(t env.Task, sql string, args ...any) (driver.SQLResult, error) {
	before := t.SetDeadline(s.env.Mono() + s.client.cluster.cfg.ClientTimeout)
	defer t.SetDeadline(before)
	if err := s.connect(t); err != nil {
		return driver.SQLResult{}, err
	}
	out, err := s.statement(t, sql, args)
	if err != nil {
		return out, sqlError(err)
	}
	at := s.conn.Commit()
	out.Commit = driver.Timestamp{Wall: at.Wall, Logical: at.Logical}
	return out, nil
}

// Exec implements workloads.SQLTx.
func (x *sqlTx) Exec(t env.Task, sql string, args ...any) (driver.SQLResult, error) {
	return x.s.statement(t, sql, args)
}

// statement runs one statement. With arguments it is prepared, once in a connection.
func (s *SQLSession) statement(t env.Task, sql string, args []any) (driver.SQLResult, error) {
	var r client.Result
	var err error
	if len(args) == 0 {
		err = s.conn.Query(t, sql, &r)
	} else {
		if !s.conn.Prepared(sql) {
			err = s.conn.Prepare(t, sql, sql)
		}
		if err == nil {
			err = s.conn.Run(t, sql, &r, datums(args)...)
		}
	}
	if e, ok := errors.AsType[*sqlstate.Error](err); ok {
		return driver.SQLResult{}, &driver.SQLError{Code: string(e.Code), Err: err}
	}
	if err != nil {
		return driver.SQLResult{}, err
	}
	return driver.SQLResult{Rows: r.Texts(), Changed: changed(r.Tags)}, nil
}

func datums(args []any) []types.Datum {
	out := make([]types.Datum, len(args))
	for i, a := range args {
		switch a := a.(type) {
		case nil:
		case int64:
			out[i] = types.Int(a)
		case string:
			out[i] = types.String(a)
		case driver.Decimal:
			d, err := types.ParseText(string(a), types.DecimalType, nil)
			if err != nil {
				panic(fmt.Sprintf("cluster: %q is no DECIMAL: %v", a, err))
			}
			out[i] = d
		default:
			panic(fmt.Sprintf("cluster: %T is no argument of a statement", a))
		}
	}
	return out
}

// changed is the number at the end of the last tag, such as "INSERT 0 1"; 0 without one.
func changed(tags []string) int64 {
	if len(tags) == 0 {
		return 0
	}
	tag := tags[len(tags)-1]
	n, err := strconv.ParseInt(tag[strings.LastIndexByte(tag, ' ')+1:], 10, 64)
	if err != nil {
		return 0
	}
	return n
}
