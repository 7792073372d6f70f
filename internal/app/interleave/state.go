package interleave

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/pgproxy"
)

// Database is a database that starts with the data of the recorded run.
type Database interface {
	Connect(context.Context, pgproxy.Login) (*pgconn.PgConn, error)
	Close() error
}

// Cloner is a Database that can be copied while it has no connections. Any other is copied by applying
// the recording again.
type Cloner interface {
	Clone() (Database, error)
}

// state is a database to which the first transactions of the recording have been applied.
type state struct {
	db       Database
	applied  int
	renaming *renaming
	idle     map[string]*pgconn.PgConn // by session.key
	// differs has the applied transactions that had other results than in the recording.
	differs map[*txn]bool
}

func newState(db Database) *state {
	n := &renaming{unique: map[string]string{}, keys: map[string][]generatedKey{}, restoring: true}
	return &state{db: db, renaming: n, idle: map[string]*pgconn.PgConn{}, differs: map[*txn]bool{}}
}

// maxIdle limits state.idle.
const maxIdle = 8

// acquire returns a connection in the state of a session. The caller closes or releases it.
func (st *state) acquire(ctx context.Context, s *session) (*pgconn.PgConn, error) {
	if c := st.idle[s.key]; c != nil {
		delete(st.idle, s.key)
		return c, nil
	}
	c, err := st.db.Connect(ctx, s.login)
	if err != nil {
		return nil, err
	}
	for _, setting := range s.settings {
		if err := setting.execute(ctx, c).err; err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (st *state) release(s *session, c *pgconn.PgConn) {
	if st.idle[s.key] != nil || len(st.idle) == maxIdle {
		st.disconnect()
	}
	st.idle[s.key] = c
}

func (st *state) disconnect() {
	for _, c := range st.idle {
		c.Close(context.Background())
	}
	clear(st.idle)
}

func (st *state) close() error {
	st.disconnect()
	return st.db.Close()
}

// advance applies the transactions that have not been applied yet.
func (st *state) advance(ctx context.Context, txns []*txn) error {
	for ; st.applied < len(txns); st.applied++ {
		x := txns[st.applied]
		// Other sessions would block these statements forever.
		if x.has(func(s *step) bool { return s.Is(1, "database") || slices.Contains(s.Calls, "pg_advisory_lock") }) {
			st.disconnect()
		}
		c, err := st.acquire(ctx, x.before)
		if err != nil {
			return err
		}
		for _, s := range x.steps {
			r := st.renaming.apply(s).execute(ctx, c)
			if r.err != nil {
				return r.err
			}
			if !st.renaming.matches(s, r) {
				st.differs[x] = true
			}
		}
		st.release(x.after, c)
	}
	return nil
}

// parents returns the tables to which the foreign keys of each table refer.
func (st *state) parents(ctx context.Context, s *session) (map[string][]string, error) {
	c, err := st.acquire(ctx, s)
	if err != nil {
		return nil, err
	}
	defer st.release(s, c)
	r := controlStep("SELECT c.relname, p.relname FROM pg_constraint JOIN pg_class c ON c.oid = conrelid JOIN pg_class p ON p.oid = confrelid").execute(ctx, c)
	parents := map[string][]string{}
	for _, row := range r.rows {
		parents[string(row[0])] = append(parents[string(row[0])], string(row[1]))
	}
	return parents, r.err
}
