package catalog

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// Policy is a row-level security policy of a table.
type Policy struct {
	Name        string
	Restrictive bool
	Commands    Privileges // one of RowAccess, or all four
	Roles       []string
	// Using and Check may be nil. Each is stored as SELECT 1 FROM table WHERE condition, so that
	// schema changes treat it like the query of a view.
	Using, Check *View
	Comment      string `json:",omitempty"`
}

// RowAccess is the set of privileges to read and write rows.
const RowAccess = Select | Insert | Update | Delete

// Conditions returns those of Using and Check that the policy has.
func (p *Policy) Conditions() []*View {
	return slices.DeleteFunc([]*View{p.Using, p.Check}, func(v *View) bool { return v == nil })
}

// Queries returns the query of a view, or the conditions of a table's policies.
func (t *Table) Queries() (all []*View) {
	if t.View != nil {
		all = append(all, t.View)
	}
	for i := range t.Policies {
		all = append(all, t.Policies[i].Conditions()...)
	}
	return all
}

// DefaultGrants are the privileges on the objects that a role will create.
type DefaultGrants struct {
	Role string
	// Schema is 0 for the grants that replace the built-in ones. Those of a schema are added to them.
	Schema ID
	Kind   string // "TABLES", "SEQUENCES", "FUNCTIONS", "TYPES" or "SCHEMAS"
	Grants []Grant
}

// SecurityReader is a Reader that knows roles.
type SecurityReader interface {
	Reader
	// ForRole returns the catalog as another role sees it.
	ForRole(role string) SecurityReader
	// MayUseColumn reports whether the user has privileges on a column or on its table.
	MayUseColumn(t *Table, id ColumnID, p Privileges) bool
	// PoliciesOf returns the policies for the user. enforced is false if the user may use all rows.
	PoliciesOf(t *Table) (list []Policy, enforced bool, err error)
}

// BypassesRowSecurity reports whether the role has the option BYPASSRLS or SUPERUSER.
func (r *Role) BypassesRowSecurity() bool {
	return r.HasOption("BYPASSRLS") || r.HasOption("SUPERUSER")
}

// HasOption reports whether an option, such as SUPERUSER or NOINHERIT, was set after its opposite.
func (r *Role) HasOption(option string) bool {
	at := slices.Index(r.Options, option)
	if at < 0 {
		return false
	}
	opposite, negative := strings.CutPrefix(option, "NO")
	if !negative {
		opposite = "NO" + option
	}
	return at > slices.Index(r.Options, opposite)
}

// ConnectionLimitOption precedes the number in the element of Role.Options that limits sessions.
const ConnectionLimitOption = "CONNECTION LIMIT "

// ConnectionLimit returns how many sessions the role may have, or -1 if there is no limit.
func (r *Role) ConnectionLimit() int {
	for _, option := range r.Options {
		if n, err := strconv.Atoi(strings.TrimPrefix(option, ConnectionLimitOption)); err == nil {
			return n
		}
	}
	return -1
}

// KeyDetail describes the detail of an error that shows the values of columns. redacted replaces it
// for a user who may not read them.
func (t *Table) KeyDetail(columns []ColumnID, redacted string) sqlstate.Row {
	row := sqlstate.Row{Table: uint64(t.ID), Redacted: redacted}
	for _, id := range columns {
		row.Columns = append(row.Columns, t.Column(id).Name)
	}
	return row
}
