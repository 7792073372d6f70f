package replaydb

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/sqlgen/serial"
)

// Postgres returns a reference on a real PostgreSQL server. Each replay creates a scratch database
// there and drops it at the end, so the user needs the CREATEDB privilege. Nothing is written to
// the database that the URL names. Postgres fails if the server cannot be used.
func Postgres(url string) (*serial.Reference, error) {
	config, err := pgconn.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	admin, err := connectPostgres(config, config.Database)
	if err != nil {
		return nil, err
	}
	defer admin.Close(context.Background())
	res, err := execPostgres(admin, "SELECT rolsuper OR rolcreatedb FROM pg_roles WHERE rolname = current_user")
	if err != nil {
		return nil, err
	}
	if len(res.Rows) != 1 || res.Rows[0][0] != "t" {
		return nil, fmt.Errorf("the user %q cannot create a scratch database: grant it CREATEDB", config.User)
	}
	return &serial.Reference{
		Name: "PostgreSQL " + admin.ParameterStatus("server_version"),
		Open: func() (serial.Session, error) { return openScratch(config) },
	}, nil
}

func connectPostgres(config *pgconn.Config, database string) (*pgconn.PgConn, error) {
	c := config.Copy()
	c.Database = database
	for _, p := range [][2]string{{"TimeZone", "UTC"}, {"DateStyle", "ISO, MDY"}, {"IntervalStyle", "postgres"}, {"client_encoding", "UTF8"},
		{"extra_float_digits", "1"}, {"statement_timeout", "60s"}, {"synchronous_commit", "off"}, {"jit", "off"}} {
		c.RuntimeParams[p[0]] = p[1]
	}
	return pgconn.ConnectConfig(context.Background(), c)
}

// scratch is a session in a database of its own.
type scratch struct {
	admin, conn *pgconn.PgConn
	name        string
}

func openScratch(config *pgconn.Config) (serial.Session, error) {
	admin, err := connectPostgres(config, config.Database)
	if err != nil {
		return nil, err
	}
	// A transaction ID is never given out twice, not even after a run was killed.
	id, err := mustExecPostgres(admin, "SELECT txid_current()")
	s := &scratch{admin: admin}
	if err == nil {
		s.name = "simulacrum_replay_" + id.Rows[0][0]
		// The database orders text by its bytes.
		_, err = mustExecPostgres(admin, "CREATE DATABASE "+s.name+" TEMPLATE template0 ENCODING 'UTF8' LC_COLLATE 'C'")
	}
	if err != nil {
		return nil, errors.Join(err, admin.Close(context.Background()))
	}
	if s.conn, err = connectPostgres(config, s.name); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Exec implements serial.Session.
func (s *scratch) Exec(sql string) (serial.Result, error) { return execPostgres(s.conn, sql) }

// Close implements serial.Session.
func (s *scratch) Close() error {
	var closeErr error
	if s.conn != nil {
		closeErr = s.conn.Close(context.Background())
	}
	_, err := mustExecPostgres(s.admin, "DROP DATABASE "+s.name)
	return errors.Join(closeErr, err, s.admin.Close(context.Background()))
}

// execPostgres returns the result of the last statement in a text.
func execPostgres(c *pgconn.PgConn, sql string) (serial.Result, error) {
	results, err := c.Exec(context.Background(), sql).ReadAll()
	var refused *pgconn.PgError
	if errors.As(err, &refused) && refused.Severity == "ERROR" {
		return serial.Failure(refused.Code, refused.Message), nil
	}
	if err != nil || len(results) == 0 {
		return serial.Result{}, err
	}
	last := results[len(results)-1]
	var res serial.Result
	res.SetTag(last.CommandTag.String())
	for _, values := range last.Rows {
		row := make([]string, len(values))
		for i, v := range values {
			if row[i] = string(v); v == nil {
				row[i] = "NULL"
			}
		}
		res.Rows = append(res.Rows, row)
	}
	return res, nil
}

func mustExecPostgres(c *pgconn.PgConn, sql string) (serial.Result, error) {
	res, err := execPostgres(c, sql)
	if err == nil && res.Failed() {
		err = fmt.Errorf("%s: %s", sql, &res)
	}
	return res, err
}
