package plan

import (
	"fmt"
	"testing"

	"simulacrum/db/codec"
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "plan", func(s *formats.Suite) {
		skipGatewayFields(s)
		adjustSampleLeaves(s)
		adjustSampleNodes(s)
		for _, n := range []Node{&Scan{}, &IndexJoin{}, &LookupJoin{}, &Values{}, &Filter{}, &Project{}, &HashJoin{},
			&MergeJoin{}, &LoopJoin{}, &GroupBy{}, &Distinct{}, &Sort{}, &Limit{}, &Gather{}} {
			checkPlanSample(s, "node", n, (*encoder).node, (*decoder).node)
		}
		for _, x := range []scalar.Expr{&scalar.Const{}, &scalar.Var{}, &scalar.And{}, &scalar.Or{}, &scalar.Not{}, &scalar.Compare{},
			&scalar.IsNull{}, &scalar.In{}, &scalar.Quantified{}, &scalar.Call{}, &scalar.Cast{}, &scalar.Case{},
			&scalar.Coalesce{}, &scalar.Array{}, &scalar.Tuple{}, &scalar.Field{}, &scalar.Subscript{}} {
			checkPlanSample(s, "expression", x, (*encoder).expr, (*decoder).expr)
		}
		formats.Adjust(s, func(**types.Type) {})
		formats.Adjust(s, func(t *types.Type) {
			if t.Elem != nil {
				t.Family = types.ArrayFamily
			}
		})
		checkPlanSample(s, "type", &types.Type{}, (*encoder).typ, (*decoder).typ)
	})
}

// checkPlanSample checks values that have the dynamic type of example.
func checkPlanSample[T any](s *formats.Suite, kind string, example T, encode func(*encoder, T), decode func(*decoder) T) {
	formats.Check(s, fmt.Sprintf("%s %T", kind, example),
		func(v *T, _ []byte) []byte {
			var e encoder
			encode(&e, *v)
			return formats.Must(e.b, e.err)
		},
		formats.FromReader(func(r *codec.Reader) *T { return new(decode(&decoder{Reader: r})) }),
		func(v *T) { *v = formats.FillLike(s, example) })
}

// skipGatewayFields declares the fields that are not sent to other nodes.
func skipGatewayFields(s *formats.Suite) {
	s.Skip("plan.Base", "Ordering", "Rows", "Cost")
	s.Skip("plan.Col", "Name")
	s.Skip("plan.Order", "Postgres") // such a plan stays at the gateway
	s.Skip("scalar.Const", "Literal")
	s.Skip("plan.Project", "DropsOrder")
	s.Skip("plan.Distinct", "Err")
	s.Skip("plan.Share", "Where")
	s.Skip("types.Type", "DomainID", "Collate") // db/sql/flow has samples of collations
	s.Only("plan.Locking")
	s.Only("scalar.Overload")
	s.Only("scalar.Aggregate")
	s.Only("catalog.Table", "Header", "Columns", "Indexes")
	s.Only("catalog.Header", "ID", "Name")
	s.Only("catalog.Column", "ID", "Name", "Type", "Virtual", "Missing")
	s.Only("catalog.Index", "ID", "Name", "Unique", "Columns", "Suffix", "Storing")
	s.Only("catalog.IndexColumn", "Column", "Desc")
}

// adjustSampleLeaves supplies small, distinct inputs and operands.
func adjustSampleLeaves(s *formats.Suite) {
	formats.Adjust(s, func(t **types.Type) { *t = types.IntType })
	formats.Adjust(s, func(d *types.Datum) { *d = formats.Fill[types.Int](s) })
	formats.Adjust(s, func(x *scalar.Expr) { *x = &scalar.Var{Col: formats.Fill[scalar.Col](s), Typ: types.BoolType} })
	formats.Adjust(s, func(n *Node) { *n = &Values{B: formats.Fill[Base](s)} })
	formats.Adjust(s, func(o **scalar.Overload) { *o = builtins.Operators("+")[2] })
	formats.Adjust(s, func(a **scalar.Aggregate) { *a = builtins.Aggregates("sum")[1] })
	formats.Adjust(s, func(c *catalog.Column) { c.State = catalog.Public })
	formats.Adjust(s, func(x *catalog.Index) { x.State = catalog.Public })
}

// adjustSampleNodes establishes what the decoder validates.
func adjustSampleNodes(s *formats.Suite) {
	bind := func(t *catalog.Table, fetch []Fetch) *catalog.Index {
		for i := range fetch {
			fetch[i].Column = t.Columns[i].ID
		}
		return &t.Indexes[1]
	}
	formats.Adjust(s, func(n *Scan) { n.Index, n.Name = bind(n.Table, n.Fetch), n.Table.Name })
	formats.Adjust(s, func(n *IndexJoin) { bind(n.Table, n.Fetch) })
	formats.Adjust(s, func(n *LookupJoin) { n.Index = bind(n.Table, n.Fetch) })
	formats.Adjust(s, func(n *Values) { n.B.Cols = n.B.Cols[:1] })
	formats.Adjust(s, func(n *GroupBy) { n.Keys, n.Aggs = n.Keys[:1], n.Aggs[:1] })
	formats.Adjust(s, func(n *Distinct) { n.B.Ordering = []Order{{Col: n.B.Cols[0].ID, Desc: true}} })
	formats.Adjust(s, func(n *Sort) { n.Prefix = 1 })
	formats.Adjust(s, func(n *Gather) { n.Part, n.Scan.Spans, n.Hash = n.Scan, nil, []scalar.Col{n.Scan.B.Cols[1].ID} })
}
