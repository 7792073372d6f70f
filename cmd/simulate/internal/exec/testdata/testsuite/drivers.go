package main

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgconn"
)

// session is a connection that is opened again after it has broken.
type session struct{ conn *pgconn.PgConn }

// exec runs a statement, and returns its first value, if any.
func (s *session) exec(sql string) (value string, err error) {
	ctx := context.Background()
	if s.conn == nil || s.conn.IsClosed() {
		s.conn, err = pgconn.Connect(ctx, "")
		if err != nil {
			return "", err
		}
	}
	r := s.conn.ExecParams(ctx, sql, nil, nil, nil, nil).Read()
	if len(r.Rows) > 0 {
		value = string(r.Rows[0][0])
	}
	return value, r.Err
}

// transact runs statements in a transaction, again and again until that commits. send runs one of them.
func (s *session) transact(send func(sql string) error, statements ...string) (err error) {
	for range 20 {
		_, err = s.exec("BEGIN")
		for i := 0; err == nil && i < len(statements); i++ {
			err = send(statements[i])
		}
		if err == nil {
			_, err = s.exec("COMMIT")
		}
		if err == nil {
			break
		}
		_, _ = s.exec("ROLLBACK") // the next attempt reports a lasting error
	}
	return err
}

// runDriver moves one unit between the rows of the table t, with a driver that handles errors in one of
// three ways. It "retries" the transaction, "reconnects" and sends only the statement again, or
// "swallows" the error and continues.
func runDriver(handling string) error {
	s := new(session)
	send := func(sql string) error {
		_, err := s.exec(sql)
		switch {
		case err == nil:
		case handling == "reconnects" && s.conn.IsClosed():
			_, err = s.exec(sql)
		case handling == "swallows" && !s.conn.IsClosed():
			err = nil
		}
		return err
	}
	if err := s.transact(send, "UPDATE t SET n = 0 WHERE id = 0", "UPDATE t SET n = 2 WHERE id = 1"); err != nil {
		return err
	}
	var moved string
	read := func(sql string) (err error) {
		moved, err = s.exec(sql)
		return err
	}
	err := s.transact(read, "SELECT bool_and(n = 2 * id) FROM t")
	if err == nil && moved != "t" {
		err = errors.New("an acknowledged transfer is missing")
	}
	return err
}
