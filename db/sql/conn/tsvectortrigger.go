package conn

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/tsearch"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// updateTSVector implements tsvector_update_trigger and tsvector_update_trigger_column. The arguments
// name the tsvector column, the configuration or its column, and the text columns.
func updateTSVector(f *exec.Firing) ([]types.Datum, error) {
	g, cols := f.Trigger, f.Table.RowColumns()
	if g.Timing != catalog.Before || f.New == nil || len(g.Args) < 3 {
		return nil, sqlstate.New(triggerProtocolViolated, "%s must be fired before INSERT or UPDATE for each row, with a tsvector column, a configuration and text columns", g.Builtin)
	}
	var problem error
	position := func(name, typeName string) int {
		at := slices.IndexFunc(cols, func(c *catalog.Column) bool { return c.Name == name })
		if at < 0 {
			problem = cmp.Or[error](problem, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", name))
		} else if family := cols[at].Type.Family; family != types.Named(typeName).Family && (typeName != "text" || family != types.CITextFamily) {
			problem = cmp.Or[error](problem, sqlstate.New(sqlstate.DatatypeMismatch, "column %q is not of %s type", name, typeName))
		}
		return max(at, 0)
	}
	text := func(at int) string {
		if f.New[at] == nil {
			return ""
		}
		return types.FormatText(f.New[at], cols[at].Type, nil)
	}
	target, name := position(g.Args[0], "tsvector"), g.Args[1]
	if g.Builtin == catalog.UpdateTSVectorByColumn {
		if name = text(position(name, "regconfig")); name == "" && problem == nil {
			problem = sqlstate.New("22004", "configuration column %q must not be null", g.Args[1])
		}
	} else if !strings.Contains(name, ".") && problem == nil {
		problem = sqlstate.New(sqlstate.InvalidParameterValue, "text search configuration name %q must be schema-qualified", name)
	}
	var texts []string
	needed := f.Old == nil
	for _, source := range g.Args[2:] {
		at := position(source, "text")
		texts, needed = append(texts, text(at)), needed || slices.Contains(f.Assigned, cols[at].ID)
	}
	config, err := tsearch.ParseConfig(name)
	if err = cmp.Or(problem, err); err != nil || !needed {
		return f.New, err
	}
	vector, err := config.Vector(strings.Join(texts, " "))
	row := slices.Clone(f.New)
	row[target] = types.Canonical{Of: types.TSVectorFamily, Text: vector.String()}
	return row, err
}
