package builtins

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// functionStyleCast returns the cast that a call such as date(x) or int4(x) means, or nil.
// PostgreSQL takes a call of a type's name for a cast if no function fits.
func functionStyleCast(name string, args []scalar.Expr) (scalar.Expr, error) {
	t := types.Named(name)
	if t == nil || len(args) != 1 || t.Internal() != name || polymorphic(t) || t.Family == types.TupleFamily ||
		t.Family == types.UnknownFamily || t.Family == types.VoidFamily || !CastAllowed(args[0].Type(), t, types.Explicit) {
		return nil, nil
	}
	return Coerce(args[0], t, types.Explicit)
}

func addConversions(b *tables) {
	b.register(scalar.Immutable, []def{{"unistr(text) text", unistr}})
	b.registerTyped(scalar.Immutable, "?enum_first(anyenum) anyenum", enumEnd(false))
	b.registerTyped(scalar.Immutable, "?enum_last(anyenum) anyenum", enumEnd(true))
	b.registerTyped(scalar.Stable, "?enum_range(anyenum) anyarray", enumRange)
	b.registerTyped(scalar.Stable, "?enum_range(anyenum, anyenum) anyarray", enumRange)
}

func enumType(t argTypes) (*types.Type, error) {
	if t.at(0) == nil || t[0].Family != types.EnumFamily {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "could not determine actual enum type")
	}
	return t[0], nil
}

func enumEnd(last bool) typedFunc {
	return func(_ *scalar.Context, _ []types.Datum, t argTypes) (types.Datum, error) {
		enum, err := enumType(t)
		switch {
		case err != nil:
			return nil, err
		case len(enum.Labels) == 0:
			return nil, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "enum %s contains no values", enum.Name)
		case last:
			return types.Enum{Type: enum, Order: int32(len(enum.Labels) - 1)}, nil
		}
		return types.Enum{Type: enum}, nil
	}
}

// enumRange returns all values of an enum, or those between two values. NULL is no bound.
func enumRange(_ *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	enum, err := enumType(t)
	if err != nil {
		return nil, err
	}
	var values []types.Datum
	for i := range enum.Labels {
		v := types.Enum{Type: enum, Order: int32(i)}
		if len(a) == 1 || types.Compare(v, a[0]) >= 0 && (a[1] == nil || types.Compare(v, a[1]) <= 0) {
			values = append(values, v)
		}
	}
	return types.NewArray(enum, values), nil
}

// unistr replaces the escapes \XXXX, \+XXXXXX, \uXXXX and \UXXXXXXXX by characters.
func unistr(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	var b strings.Builder
	for s := text(a[0]); s != ""; {
		plain, _, _ := strings.Cut(s, `\`)
		b.WriteString(plain)
		if s = s[len(plain):]; strings.HasPrefix(s, `\\`) {
			b.WriteByte('\\')
			s = s[2:]
		} else if s != "" {
			r, rest, err := unicodeEscape(s)
			if err == nil && utf16.IsSurrogate(r) {
				var low rune
				low, rest, _ = unicodeEscape(rest)
				if r = utf16.DecodeRune(r, low); r == utf8.RuneError {
					err = sqlstate.New(sqlstate.SyntaxError, "invalid Unicode surrogate pair")
				}
			}
			if err != nil {
				return nil, err
			}
			b.WriteRune(r)
			s = rest
		}
	}
	return types.String(b.String()), nil
}

func unicodeEscape(s string) (r rune, rest string, err error) {
	for _, form := range []struct {
		prefix string
		digits int
	}{{`\+`, 6}, {`\u`, 4}, {`\U`, 8}, {`\`, 4}} {
		digits, ok := strings.CutPrefix(s, form.prefix)
		if !ok || len(digits) < form.digits {
			continue
		}
		n, err := strconv.ParseUint(digits[:form.digits], 16, 32)
		if err != nil {
			continue
		}
		if n == 0 || n > utf8.MaxRune {
			return 0, "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid Unicode code point: %04X", n)
		}
		return rune(n), digits[form.digits:], nil
	}
	return 0, "", sqlstate.New(sqlstate.SyntaxError, "invalid Unicode escape").WithHint(`Unicode escapes must be \XXXX, \+XXXXXX, \uXXXX, or \UXXXXXXXX.`)
}
