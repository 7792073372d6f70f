package sql

import (
	"fmt"
	"slices"
	"strconv"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// foreign is parents that come and go, and children that refer to them. Each action of a foreign key has a table of its own:
//
//	parents    id, made                  made is another number each time that a parent comes
//	cascades   id, parent, made          ON DELETE CASCADE: children go with their parent
//	restricts  id, parent, made          ON DELETE RESTRICT: a parent stays while it has any
//	nulls      id, parent, made          ON DELETE SET NULL: children stay, without a parent
//
// Half of the children are inserted without a look at their parent, so that the constraint alone decides; the others copy made from it. That no child
// dangles at any commit, and none has outlived the parent that it copied from, is for the scenario's invariants. Here it is
// judged what clients are told: who is refused finds the reason in the same transaction, and a child that is to stay stays.
type foreign struct {
	*driver.Base
	known  [3][]int64     // children whose insertion was acknowledged, by table, the newest last
	stay   map[int64]bool // children of nulls that no client has tried to delete
	lost   []string       // those of them that were gone at the end
	lostAt uint64         // the event in which the first was missed
	seen   int            // and those that existed
}

var childTables = [3]string{"cascades", "restricts", "nulls"}

// Kinds of what is done to parents and children.
const (
	kindParent     = "parent inserted"
	kindGone       = "parent deleted"
	kindKept       = "parent kept by RESTRICT"
	kindChild      = "child inserted"
	kindOrphan     = "child refused with 23503"
	kindAdopted    = "child given to another parent"
	kindChildGone  = "child deleted"
	kindRenumbered = "parent renumbered by UPDATE"
)

func newForeignKeys(b *driver.Base) *foreign { return &foreign{Base: b, stay: map[int64]bool{}} }

func (w *foreign) Setup(t env.Task, c *driver.Client) error {
	list := []string{"CREATE TABLE IF NOT EXISTS parents (id INT PRIMARY KEY, made INT NOT NULL UNIQUE)"}
	for i, action := range []string{"CASCADE", "RESTRICT", "SET NULL"} {
		index := ", INDEX by_parent (parent)"
		if i == 1 {
			index = "" // the database makes one by itself
		}
		list = append(list, fmt.Sprintf("CREATE TABLE IF NOT EXISTS %s (id INT PRIMARY KEY, parent INT REFERENCES parents ON DELETE %s ON UPDATE CASCADE, made INT%s)",
			childTables[i], action, index))
	}
	half := w.Keys / 2
	list = append(list, driver.SplitInQuarters("cascades"), fmt.Sprintf("ALTER TABLE parents SPLIT AT VALUES (%d)", half), fmt.Sprintf("ALTER INDEX cascades@by_parent SPLIT AT VALUES (%d)", half))
	return w.ExecSetup(t, c, list)
}

// Once does one transaction with a parent or a child.
func (w *foreign) Once(t env.Task, c *driver.Client) driver.Outcome {
	p, q := int64(driver.HotOr(c.Rand, w.Keys, w.Hot, w.HotPercent)), int64(c.Rand.IntN(w.Keys))
	table, blind := c.Rand.IntN(len(childTables)), c.Rand.IntN(2) == 0
	what := w.Choose(c, sampling.Weighted(c.Rand, 24, 20, 34, 10, 8, 8), w.duties())
	var child int64
	if n := len(w.known[table]); n > 0 {
		child = w.known[table][n-1-c.Rand.IntN(min(n, 40))]
	} else if what == 3 || what == 4 {
		what = 2
	}
	if what == 4 {
		delete(w.stay, child)
	}
	made := int64(0)
	o := w.Transact(t, c, driver.TxnOptions{Name: "foreign key", Priority: w.DrawPriority(c)}, func(x *driver.Transaction) (err error) {
		made = 0
		if what != 4 {
			// Most transactions only check the parent, and that is where they meet its writers.
			x.RecordRead("parents", p)
		}
		switch what {
		case 0:
			return w.come(t, x, p)
		case 1:
			return w.leave(t, x, p)
		case 2:
			made, err = w.bear(t, x, table, p, blind)
			return err
		case 3:
			return w.adopt(t, x, table, child, p)
		case 4:
			res, err := x.Exec(t, "DELETE FROM "+childTables[table]+" WHERE id = $1", child)
			if err == nil && res.Changed > 0 {
				x.Count(kindChildGone)
			}
			x.RecordWrite(history.Delete, childTables[table], child)
			return err
		}
		return w.renumber(t, x, p, q)
	})
	if o.OK() && made != 0 {
		w.known[table] = append(w.known[table], made)
		if childTables[table] == "nulls" {
			w.stay[made] = true
		}
	}
	return o
}

// come inserts a parent, unless it is there.
func (w *foreign) come(t env.Task, x *driver.Transaction, p int64) error {
	res, err := x.Exec(t, "INSERT INTO parents VALUES ($1, $2) ON CONFLICT (id) DO NOTHING", p, w.NextValue())
	if err == nil && res.Changed > 0 {
		x.Count(kindParent)
		x.RecordWrite(history.Write, "parents", p)
	}
	return err
}

// leave deletes a parent, if the children of restricts let it go.
func (w *foreign) leave(t env.Task, x *driver.Transaction, p int64) error {
	res, code, err := x.Try(t, "DELETE FROM parents WHERE id = $1", p)
	switch {
	case err != nil:
		return err
	case code != "":
		x.Count(kindKept)
		return w.reason(t, x, code, "SELECT count(*) > 0 FROM restricts WHERE parent = $1", p)
	case res.Changed > 0:
		x.Count(kindGone)
		x.RecordWrite(history.Delete, "parents", p)
	}
	return nil
}

// reason looks in the same transaction for that which a statement was refused for.
func (w *foreign) reason(t env.Task, x *driver.Transaction, code, query string, args ...any) error {
	res, err := x.Exec(t, query, args...)
	if err == nil && (code != driver.CodeForeignKey || res.Rows[0][0] != "t") {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("a statement was refused with %s, but no constraint is violated: %s returns %s", code, driver.FormatStatement(query, args), res.Rows[0][0]))
	}
	return err
}

// bear inserts a child and returns its ID, or 0 if no row was inserted.
func (w *foreign) bear(t env.Task, x *driver.Transaction, table int, p int64, blind bool) (int64, error) {
	id, name := driver.Scattered(w.NextValue()), childTables[table]
	insert := "INSERT INTO " + name + " SELECT $1, id, made FROM parents WHERE id = $2"
	if blind {
		insert = "INSERT INTO " + name + " (id, parent) VALUES ($1, $2)"
	}
	if ok, err := w.tryReference(t, x, p, insert, id, p); !ok {
		return 0, err
	}
	x.Count(kindChild)
	x.RecordWrite(history.Write, name, id)
	return id, nil
}

// adopt changes the parent of a child.
func (w *foreign) adopt(t env.Task, x *driver.Transaction, table int, child, p int64) error {
	ok, err := w.tryReference(t, x, p, "UPDATE "+childTables[table]+" SET parent = $1, made = NULL WHERE id = $2", p, child)
	if ok {
		x.Count(kindAdopted)
		x.RecordWrite(history.Write, childTables[table], child)
	}
	return err
}

// tryReference runs a statement that may be refused only if parent p is missing, and reports whether
// it has written a row.
func (w *foreign) tryReference(t env.Task, x *driver.Transaction, p int64, sql string, args ...any) (bool, error) {
	res, code, err := x.Try(t, sql, args...)
	if err == nil && code != "" {
		x.Count(kindOrphan)
		return false, w.reason(t, x, code, "SELECT count(*) = 0 FROM parents WHERE id = $1", p)
	}
	return err == nil && res.Changed > 0, err
}

// renumber changes the key of a parent, which its children follow.
func (w *foreign) renumber(t env.Task, x *driver.Transaction, p, q int64) error {
	res, code, err := x.Try(t, "UPDATE parents SET id = $1 WHERE id = $2", q, p)
	if err == nil && code == "" && res.Changed > 0 {
		x.Count(kindRenumbered)
		x.RecordWrite(history.Delete, "parents", p)
		x.RecordWrite(history.Write, "parents", q)
	}
	return err
}

// ReadBack checks that the children that must survive exist.
func (w *foreign) ReadBack(t env.Task, c *driver.Client, slot int) error {
	if slot > 0 {
		return nil
	}
	var rows [][]string
	err := w.TransactUntilOK(t, c, func(x *driver.Transaction) error {
		res, err := x.Exec(t, "SELECT id FROM nulls")
		rows = res.Rows
		return err
	})
	if err != nil {
		return err
	}
	there := map[string]bool{}
	for _, r := range rows {
		there[r[0]] = true
	}
	w.lost, w.seen = nil, 0
	for _, id := range w.known[2] {
		switch text := strconv.FormatInt(id, 10); {
		case !w.stay[id]:
		case there[text]:
			w.seen++
		default:
			w.lost = append(w.lost, text)
			c.NoteEvent(&w.lostAt)
		}
	}
	slices.Sort(w.lost)
	return nil
}

// duties returns the kinds that a run needs. Deletions alone would leave no parent for RESTRICT to keep.
func (w *foreign) duties() []driver.Requirement {
	return []driver.Requirement{
		{Kind: kindParent, Choice: 0}, {Kind: kindGone, Choice: 1},
		{Kind: kindKept, Choice: 0}, {Kind: kindKept, Choice: 1}, {Kind: kindKept, Choice: 2},
		{Kind: kindChild, Choice: 2}, {Kind: kindOrphan, Choice: 2}, {Kind: kindAdopted, Choice: 3},
		{Kind: kindChildGone, Choice: 4}, {Kind: kindRenumbered, Choice: 5},
	}
}

func (w *foreign) Wants() []string {
	return driver.KindsOf(w.duties())
}

func (w *foreign) Check(*history.History, driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: "set-null", Valid: checker.OK, Summary: fmt.Sprintf("%s still exist, as ON DELETE SET NULL requires", checker.Plural(w.seen, "row")),
		Counts: []checker.Count{{Name: "rows that had to stay", N: int64(w.seen + len(w.lost))}}}
	if len(w.lost) > 0 {
		v.Valid, v.Event = checker.Violation, w.lostAt
		v.Summary = fmt.Sprintf("ON DELETE SET NULL deleted %d rows of the table nulls, the first %s", len(w.lost), w.lost[0])
	}
	return []checker.Verdict{v}
}
