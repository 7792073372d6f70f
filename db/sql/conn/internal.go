package conn

import (
	"errors"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// internal runs statements for a schema change: as root, in the same transaction.
type internal struct {
	c   *Conn
	t   env.Task
	cat *schema.Catalog
	// shared says that rows were read or written of tables that others use.
	shared bool
	// user has the statements run with the privileges of the session's user: they are the client's own text.
	user bool
}

// root is the catalog as it stands, for root.
func (r *internal) root() *schema.Catalog { return r.cat.As(schema.Root) }

func (r *internal) statement(sql string) (*statement, error) {
	all, err := r.c.parse(sql)
	if err != nil {
		return nil, errors.Join(sqlstate.New(sqlstate.Internal, "internal statement %q: %v", sql, err), err)
	}
	return &statement{tree: all[0].tree}, nil
}

// Run implements schema.Runner.
func (r *internal) Run(sql string, fn func(b *types.Batch) error) error {
	s, err := r.statement(sql)
	if err != nil {
		return err
	}
	cat := r.cat
	if !r.user {
		cat = r.root()
	}
	p, err := r.c.plan(cat, s, nil)
	if err != nil {
		return err
	}
	if len(p.Versions) > 0 && !slices.ContainsFunc(p.Versions, func(v plan.Version) bool { return r.cat.Own(v.ID) }) {
		r.shared = true
	}
	_, _, err = r.c.execute(r.t, p, nil, func(b *types.Batch) error {
		if fn == nil {
			return nil
		}
		return fn(b)
	}, false)
	return err
}

// Prepare implements schema.Runner.
func (r *internal) Prepare(sql string) error {
	s, err := r.statement(sql)
	if err != nil {
		return err
	}
	return r.c.prepare(r.root(), s)
}

// Describe implements schema.Runner.
func (r *internal) Describe(q *tree.Select) (names []string, cols []*types.Type, uses []catalog.ID, err error) {
	s := &statement{tree: q}
	if err := r.c.prepare(r.cat, s); err != nil {
		return nil, nil, nil, err
	}
	for _, v := range s.prep.Versions {
		uses = append(uses, v.ID)
	}
	return s.prep.Names, s.prep.Types, uses, nil
}

// Within implements schema.Runner.
func (r *internal) Within(table catalog.ID, s keys.Span) {
	r.c.within = exec.Within{Table: table, Span: s}
}

// Notice implements schema.Runner.
func (r *internal) Notice(format string, args ...any) {
	r.c.warn(sqlstate.Successful, format, args...)
}
