package conn

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/largeobject"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// largeObjectFunction runs lo_open and its relatives in the session's transaction.
func (e *evalSession) largeObjectFunction(name string, args []types.Datum) (types.Datum, error) {
	c, user := e.c, e.c.vars.Eval.User
	cat, err := c.catalog(e.exec.Task)
	if err != nil {
		return nil, err
	}
	databases := cat.Databases()
	i := slices.IndexFunc(databases, func(db *catalog.Database) bool { return db.Name == c.vars.Eval.Database })
	if i < 0 {
		return nil, sqlstate.New("3D000", "database %q does not exist", c.vars.Eval.Database)
	}
	s := largeobject.Session{Task: e.exec.Task, Txn: c.txn.tx, Database: databases[i].ID, User: user, Random: e.Random,
		ReadOnly: c.checkWritable(name + "()"), Open: c.txn.largeObjects,
		ActsFor: schema.AccessOf(cat).ActsFor}
	result, err := s.Call(name, args)
	c.txn.largeObjects = s.Open
	return result, err
}
