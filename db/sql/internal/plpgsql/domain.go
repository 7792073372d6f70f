package plpgsql

import (
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// maxDomainChecks limits the statements that a Session caches for CheckDomains.
const maxDomainChecks = 100

// CheckDomains returns an error if a value of type t violates a constraint of a domain in that type.
func CheckDomains(h Host, d types.Datum, t *types.Type) error {
	if !t.HasDomain() {
		return nil
	}
	session := h.Session()
	s := session.domainChecks[t]
	if s == nil {
		if session.domainChecks == nil || len(session.domainChecks) >= maxDomainChecks {
			session.domainChecks = map[*types.Type]*Statement{}
		}
		cast := &tree.Func{Name: []string{"crdb_internal", "assignment_cast"}, Args: []tree.Expr{&tree.Param{N: 1}, &tree.Value{Type: t}}}
		s = &Statement{Text: "SELECT $1", Params: []*types.Type{t}, Tree: &tree.Select{Body: &tree.SelectCore{Items: []tree.SelectItem{{X: cast}}}}}
		session.domainChecks[t] = s
	}
	_, err := h.Run(s, []types.Datum{d}, 1)
	return err
}

// cast converts a value as an assignment does, and checks the constraints of domains. A row that already
// has the composite type was checked when it was made.
func (f *frame) cast(v value, to *types.Type) types.Datum {
	d := f.convert(v, to)
	if checked := to.DomainID == 0 && to.CompositeID() != 0 && v.typ.OID == to.OID; f.err == nil && !checked {
		f.check(CheckDomains(f.host, d, to))
	}
	return d
}
