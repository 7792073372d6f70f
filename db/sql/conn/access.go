package conn

import (
	"errors"
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// guard is a connection that enforces the access rules which span statements or layers.
type guard struct {
	*Conn
	t env.Task
}

// checkUtility authorizes a statement that has no plan. A schema change and LOCK TABLE are
// authorized with the catalog that they use, and the queries in other statements when they are planned.
func (g guard) checkUtility(s tree.Statement) error {
	if err := schema.CheckDeclared(s); err != nil || g.vars.Schema.User == schema.Root {
		return err
	}
	switch s := s.(type) {
	case *tree.Vacuum, *tree.Tuning, *tree.Reindex, *tree.CreateStats:
	case *tree.DeclareCursor:
		if s.Hold && g.routines.restricted {
			return errRestricted("create a cursor WITH HOLD")
		}
		return nil
	case *tree.AlterTable:
		if !isAdminCommand(s) {
			return nil
		}
	default:
		return nil
	}
	cat, err := g.newestCatalog(g.t)
	if err != nil {
		return err
	}
	return schema.AccessOf(cat).Check(s)
}

// refreshRules keeps a statement from reading under privileges that were revoked before it began.
func (g guard) refreshRules(cat *schema.Catalog) error {
	x := g.txn
	if g.vars.Modes().Historical {
		if x.rulesOf == g.activity.statements+1 {
			return nil
		}
		if err := schema.AccessOf(cat).UsePresentRules(g.t, g.s.cfg.DB); err != nil {
			return err
		}
		x.rulesOf = g.activity.statements + 1
		return nil
	}
	// The commit validates a lease, but the client sees rows before that. Once the lease has ended, the
	// transaction reads the schema version. Its timestamp then cannot move past a REVOKE.
	l := &x.lease
	if l.held == nil || l.pinned || cat.Floats() || l.held.Covers(x.tx.ReadTimestamp().Forward(g.s.cfg.Clock.Present())) {
		return nil
	}
	current, err := g.s.catalogs.Still(g.t, x.tx, l.held)
	if err != nil {
		return err
	}
	if !current {
		return schema.ErrStale
	}
	l.pinned = true
	return nil
}

// removesIndexEntry reports whether a call can be that of a DELETE which computes an index entry.
// PostgreSQL makes no such call, so it needs no EXECUTE, unless the function has privileges of its own.
func (g guard) removesIndexEntry(r *catalog.Routine) bool {
	if g.activity.statement == nil || r.Definer || r.Volatility != scalar.Immutable {
		return false
	}
	_, deletes := g.activity.statement.Tree.(*tree.Delete)
	return deletes
}

// redact removes from an error the values of rows that the current user may not read.
func (g guard) redact(err error) error {
	e, ok := errors.AsType[*sqlstate.Error](err)
	switch {
	case !ok || e.Row == nil:
	case g.txn != nil && g.txn.cat != nil:
		schema.AccessOf(g.txn.cat).Redact(e)
	case !g.s.catalogs.KnowsAdmin(g.vars.Schema.User):
		e.Detail = e.Row.Redacted
	}
	return err
}

// withoutDuplicate removes the key from the error of a unique index that its creator may not read.
// redact cannot, because the record of a job does not describe the detail.
func (x *txn) withoutDuplicate(err error) error {
	if e, ok := errors.AsType[*sqlstate.Error](err); ok && x.hidesDuplicates && e.Code == sqlstate.UniqueViolation {
		e.Detail = ""
	}
	return err
}

// hideKeys removes the text of a lower layer from an error or a warning, for a user who is no admin. It can
// have the keys of other transactions and the boundaries of ranges, which consist of column values.
func (g guard) hideKeys(out *sqlstate.Error) {
	if out.Cause == nil && out.Reason == "" || g.s.catalogs.KnowsAdmin(g.vars.Schema.User) {
		return
	}
	out.Message = strings.Replace(out.Message, out.Reason, "", 1)
	if e, ok := errors.AsType[*flow.Interrupted](out.Cause); ok {
		out.Message = strings.Replace(out.Message, ": "+e.Why, "", 1)
	}
	if e, ok := errors.AsType[*kv.Error](out.Cause); ok {
		out.Message = strings.Replace(out.Message, e.Error(), e.Kind.String(), 1)
	}
}

// checkConnectionLimit fails if the user has too many sessions, this one included. It does not count
// those on nodes that do not answer.
func (g guard) checkConnectionLimit(limit int) error {
	if limit < 0 {
		return nil
	}
	user := g.vars.LoginUser()
	all, err := monitor(g).list(noSession)
	if err != nil {
		return translate(err, false)
	}
	if len(slices.DeleteFunc(all.Backends, func(b backend) bool { return b.User != user })) > limit {
		return sqlstate.New("53300", "too many connections for role %q", user)
	}
	return nil
}
