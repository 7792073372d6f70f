package suite

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/monitor"
	"simulacrum/internal/app/outside"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/nemesis"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/run"
)

// Names of the files in which a simulated cluster records a run.
const (
	ScenarioFile = "scenario.toml"
	LogFile      = "outside.log"
)

// Target is a running database that a suite connects to, and into which faults can be injected.
type Target interface {
	URL() string
	// Count starts counting the statements and commits that pass a filter.
	Count(faultspec.Filter) (*inject.Counts, error)
	// Inject arms a fault, in addition to the earlier ones.
	Inject(faultspec.Spec) error
	// StopCounting returns an error if the database has halted.
	StopCounting() error
	// Holding reports whether a hold is delaying a connection.
	Holding() bool
	// LastDisruption returns when a client last lost its connection or received an error that a fault
	// can cause, or 0.
	LastDisruption() time.Duration
	// Recover ends all faults, and waits until the database accepts connections.
	Recover(context.Context) error
}

// Simulator starts a simulated cluster. The caller supplies it, because the packages that build a
// cluster import those below internal/app.
type Simulator func(ClusterConfig) (Cluster, error)

// ClusterConfig has the settings that differ between the clusters of one search. A zero field keeps
// the Simulator's own setting.
type ClusterConfig struct {
	Dir   string // gets ScenarioFile and LogFile; with "", nothing is recorded
	Seed  uint64
	Epoch time.Time
	Past  []outside.Input // replayed before the suite connects

	Upgraded          bool // every transaction is serializable
	WithoutInvariants bool // only the scenario's own are checked
}

// Cluster is a running simulated cluster.
type Cluster interface {
	Target
	// Stop ends the simulation and judges it. It may be called more than once.
	Stop() (Outcome, error)
}

// Outcome is what a database reports about a run. A real server sets only Result.
type Outcome struct {
	monitor.Result
	ClusterFaults []nemesis.Report
	Nodes         []string // those in the suite's region
	// Report writes the report of a recorded run with the verdicts, injections and caveats of judged.
	// triage may be nil.
	Report func(q run.Request, judged monitor.Result, triage *run.Triage, wall time.Duration) (*run.Result, error)
	// Unsupported is the message with which the cluster first refused a statement as unsupported.
	Unsupported string
}

// database is the database of one run: a simulated cluster, or a copy on a real server.
type database interface {
	Target
	// finish ends the run, and stores its outcome in the session.
	finish(*session) error
}

// start returns a new database with the data of -setup.
func (t *trial) start() (database, error) {
	if t.template != nil {
		return t.startOnServer()
	}
	cluster, err := t.config.Simulator(t.cluster)
	return simulatedDatabase{cluster}, err
}

type simulatedDatabase struct{ Cluster }

func (d simulatedDatabase) finish(s *session) (err error) {
	s.Outcome, err = d.Stop()
	if s.Unsupported != "" {
		s.Remarks.Add(checker.NotReached, "-upstream local runs the suite on a real PostgreSQL; the simulated database refused a statement as unsupported: "+s.Unsupported)
	}
	return err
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
