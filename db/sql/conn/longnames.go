package conn

import (
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
)

// truncateNames cuts the identifiers of a text to 63 bytes in the PostgreSQL dialect. It keeps the
// names of objects that were created in the default dialect, which would otherwise be unreachable.
// notice may be nil.
func (c *Conn) truncateNames(sql string, notice func(*sqlstate.Error)) string {
	if !c.vars.Eval.Postgres {
		return sql
	}
	return parser.ReplaceLongNames(sql, func(name string) string {
		if c.s.catalogs.HasLongName(name) {
			return name
		}
		short := schema.TruncateName(name)
		if notice != nil {
			n := sqlstate.New("42622", `identifier "%s" will be truncated to "%s"`, name, short)
			n.Severity = "NOTICE"
			notice(n)
		}
		return short
	})
}

// TruncateNames implements plpgsql.Catalog.
func (h *host) TruncateNames(sql string) string { return h.c.truncateNames(sql, nil) }
