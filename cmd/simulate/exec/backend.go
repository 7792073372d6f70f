package exec

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/pgproxy"
	"simulacrum/scenarios"
	"simulacrum/scenarios/outside"
	"simulacrum/simtest/live"
)

// database is the database of one run: a simulated cluster, or a copy on a real server.
type database interface {
	URL() string
	Count(outside.Filter) (*scenarios.Counts, error)
	Fault(text string) error
	StopCounting() error
	LastDisruption() time.Duration
	Recover(context.Context) error
	// finish ends the run, and stores its outcome in the session.
	finish(*session) error
}

// start returns a new database with the data of -setup.
func (t *trial) start() (database, error) {
	if t.template != nil {
		return t.startOnServer()
	}
	config := t.cluster
	if t.upgraded {
		config = config.Upgraded()
	}
	cluster, err := live.Start(config)
	return simulatedDatabase{cluster}, err
}

type simulatedDatabase struct{ *live.Session }

func (d simulatedDatabase) URL() string { return d.Session.URL("") }

func (d simulatedDatabase) finish(s *session) error {
	res, err := d.Stop()
	if err != nil {
		return err
	}
	s.simulated, s.clusterFaults = res, res.Faults
	s.Verdicts, s.Injections, s.Races = res.Verdicts, res.Injections, res.RaceSearch()
	if message := d.Unsupported(); message != "" {
		s.Caveats = append(s.Caveats, "-upstream local runs the suite on a real PostgreSQL; the simulated database refused a statement as unsupported: "+message)
	}
	return nil
}

// Connect implements interleave.Database.
func (d simulatedDatabase) Connect(ctx context.Context, login pgproxy.Login) (*pgconn.PgConn, error) {
	return connectAs(ctx, d.URL(), login)
}

// Close implements interleave.Database.
func (d simulatedDatabase) Close() error {
	_, err := d.Stop()
	return err
}

// connectAs logs in at the address of a URL. The PG* variables, which are about another server, have
// no effect.
func connectAs(ctx context.Context, address string, login pgproxy.Login) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig(address)
	if err != nil {
		return nil, err
	}
	config.User, config.Password, config.Database, config.RuntimeParams = login.User, login.Password, login.Database, login.Parameters
	config.TLSConfig, config.Fallbacks, config.RequireAuth, config.ChannelBinding = nil, nil, "", "disable"
	return pgconn.ConnectConfig(ctx, config)
}
