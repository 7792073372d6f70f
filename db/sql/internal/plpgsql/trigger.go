package plpgsql

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// triggerVariable is an implicit variable of a trigger function.
type triggerVariable struct {
	name  string
	typ   *types.Type
	datum types.Datum
}

// triggerVariables returns the implicit variables with their values for an event.
func triggerVariables(t *Trigger) []triggerVariable {
	var newRow, oldRow, argv types.Datum
	if t.New != nil {
		newRow = t.New
	}
	if t.Old != nil {
		oldRow = t.Old
	}
	if len(t.Args) > 0 {
		a := &types.Array{Elem: types.StringType, Dims: []types.Dim{{Lower: 0, Length: int32(len(t.Args))}}}
		for _, arg := range t.Args {
			a.Items = append(a.Items, types.String(arg))
		}
		argv = a
	}
	return []triggerVariable{
		{"new", t.RowType, newRow},
		{"old", t.RowType, oldRow},
		{"tg_name", types.NameType, types.String(t.Name)},
		{"tg_when", types.StringType, types.String(t.When)},
		{"tg_level", types.StringType, types.String(t.Level)},
		{"tg_op", types.StringType, types.String(t.Op)},
		{"tg_relid", types.OIDType, types.OID{ID: t.RelID}},
		{"tg_relname", types.NameType, types.String(t.Table)},
		{"tg_table_name", types.NameType, types.String(t.Table)},
		{"tg_table_schema", types.NameType, types.String(t.Schema)},
		{"tg_nargs", types.Int4Type, types.Int(len(t.Args))},
		{"tg_argv", types.ArrayOf(types.StringType), argv},
	}
}

func (c *compiler) declareTriggerVariables() {
	if len(c.fn.def.Params) > 0 {
		c.fail(sqlstate.New(codeInvalidFunction, "trigger functions cannot have declared arguments").
			WithHint("The arguments of the trigger can be accessed through TG_NARGS and TG_ARGV instead."))
	}
	c.fn.returns = types.RecordType
	for _, v := range triggerVariables(&Trigger{RowType: types.RecordType}) {
		c.fn.trigger = append(c.fn.trigger, c.declare(v.name, v.typ))
	}
}

func (f *frame) enterTrigger(t *Trigger) {
	f.resultType, f.statementTrigger = t.RowType, t.Level == "STATEMENT"
	for i, v := range triggerVariables(t) {
		f.values[f.fn.trigger[i].slot] = value{v.datum, v.typ}
	}
}
