package conn

import (
	"fmt"

	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
)

// postgresTag returns the command tag of a schema change in PostgreSQL's dialect. filled is the
// number of rows that the statement's query has stored, which drivers report as the affected rows.
func postgresTag(s tree.Statement, filled int64) string {
	switch s := s.(type) {
	case *tree.CreateTable:
		if s.Source != nil {
			return fillTag("CREATE TABLE AS", filled)
		}
	case *tree.CreateView:
		if s.Materialized {
			return fillTag("CREATE MATERIALIZED VIEW", filled)
		}
	case *tree.CommentOn:
		return "COMMENT"
	case *tree.Truncate:
		return "TRUNCATE TABLE"
	case *tree.Drop:
		if s.Kind == "USER" {
			return "DROP ROLE"
		}
	case *tree.Grant:
		if len(s.Roles) > 0 {
			return schema.Tag(s) + " ROLE"
		}
	}
	return schema.Tag(s)
}

// notFilled means that a statement has not run its query, as with NO DATA or IF NOT EXISTS.
const notFilled = -1

func fillTag(command string, filled int64) string {
	if filled == notFilled {
		return command
	}
	return fmt.Sprint("SELECT ", filled)
}
