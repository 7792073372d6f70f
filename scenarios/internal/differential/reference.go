package differential

import (
	"errors"
	"io"
	"time"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/sqlgen/serial"
)

// Reference is a database on which episodes are replayed.
type Reference struct {
	Name       string
	isPostgres bool
	// withDatabase creates an episode's database, calls use, and discards all that it has changed.
	withDatabase func(e *Episode, use func(open func() (session, error)) error) error
}

// BuiltIn returns the built-in reference of serial replay. withServer connects to a new instance.
func BuiltIn(ref *serial.Reference, withServer func(use func(Dial)) error) *Reference {
	return &Reference{Name: ref.Name, withDatabase: func(e *Episode, use func(func() (session, error)) error) error {
		var err error
		crash := withServer(func(dial Dial) {
			open := e.create
			err = use(func() (session, error) {
				s, err := open(dial)
				if err != nil {
					return s, err
				}
				open = e.connect
				return s, errorOf(s.query(ref.Plain, ""))
			})
		})
		return errors.Join(crash, err)
	}}
}

// sessionLimit bounds the real time of one session on PostgreSQL.
const sessionLimit = time.Minute

// StartPostgres starts a private server, since episodes create roles and run as a superuser. It
// returns postgres.ErrUnavailable unless the version that the database follows is installed.
func StartPostgres() (ref *Reference, stop func(), err error) {
	server, err := postgres.Launch()
	if err != nil {
		return nil, nil, err
	}
	name := "PostgreSQL " + server.Version()
	dial := func() (io.ReadWriteCloser, error) { return server.Dial(sessionLimit) }
	return &Reference{Name: name, isPostgres: true, withDatabase: func(e *Episode, use func(func() (session, error)) error) error {
		if err := execOnce(dial, "postgres", "CREATE DATABASE "+e.Database+" STRATEGY file_copy"); err != nil {
			return err
		}
		err := use(func() (session, error) {
			// Version 15 wrongly prunes the default partition of some keys with several columns.
			return connect(dial, e.Database, "statement_timeout", "10s", "enable_partition_pruning", "off")
		})
		return errors.Join(err, server.Reset())
	}}, server.Stop, nil
}
