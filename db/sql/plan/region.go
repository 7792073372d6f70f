package plan

import (
	"strings"

	"simulacrum/db/sql/internal/scalar"
)

// HomeFirst reads Home, which is near, and Rest only if Home had fewer than Enough rows: there can be no more, or no more are asked for.
type HomeFirst struct {
	B          Base
	Home, Rest Node
	Enough     int64
}

// Base implements Node.
func (n *HomeFirst) Base() *Base { return &n.B }

// Inputs implements Node.
func (n *HomeFirst) Inputs() []Node { return []Node{n.Home, n.Rest} }

func (e *explainer) exprs(list []scalar.Expr) string {
	out := make([]string, len(list))
	for i, x := range list {
		out[i] = e.expr(x)
	}
	return "(" + strings.Join(out, ", ") + ")"
}

func (c *PostCheck) title() string {
	if c.Title != "" {
		return c.Title
	}
	return "check " + c.Name
}
