package frontend

import (
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/smith"
)

// spelledTypes are the types whose input has several forms.
const spelledTypes = "bool int4 int8 float8 numeric date time timestamptz interval uuid inet bytea jsonb int4range"

// spellings checks that a literal and a parameter with the same text give the same value or the same
// error. The dialects accept different texts, and a literal is converted when its statement is planned.
func (t *trial) spellings() {
	g := t.generator(smith.Enums)
	for _, name := range strings.Fields(spelledTypes) {
		typ := smith.Type{Name: name, Array: t.chance(10)}
		text := t.root.exec("SET dialect = " + t.oneOf("postgresql", "cockroachdb") + "; SELECT " + g.Literal(typ)).Value()
		t.repeat(2, func() { t.checkSpelling(typ, t.respell(text)) })
	}
}

// respell returns a variant of the text of a value, which its type may or may not accept.
func (t *trial) respell(text string) string {
	return t.oneOf(" "+text, text+" ", "\t"+text+"\n", strings.ToUpper(text), "+"+text, "{"+text+"}", strings.ReplaceAll(text, "-", ""))
}

// checkSpelling compares a literal with a parameter in the text format.
func (t *trial) checkSpelling(typ smith.Type, text string) {
	literal := t.root.query("SELECT " + quote(text) + "::" + typ.SQL())
	parameter := t.root.bound("SELECT $1::"+typ.SQL(), nil, &pgproto3.Bind{Parameters: [][]byte{[]byte(text)}})
	t.check(literal.Code == parameter.Code && slices.Equal(literal.Lines(), parameter.Lines()),
		"the literal gave %q %s, and the parameter %q %s", literal.Lines(), literal.Code, parameter.Lines(), parameter.Code)
}
