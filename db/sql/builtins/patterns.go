package builtins

import (
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addPatterns(b *tables) {
	for _, op := range []struct {
		names        []string
		fold, negate bool
	}{{[]string{"LIKE", "~~"}, false, false}, {[]string{"NOT LIKE", "!~~"}, false, true}, {[]string{"ILIKE", "~~*"}, true, false}, {[]string{"NOT ILIKE", "!~~*"}, true, true}} {
		for _, name := range op.names {
			b.operators[name] = append(b.operators[name], likeOperator(name, types.StringType, op.fold, op.negate))
			if !op.fold {
				b.operators[name] = append(b.operators[name], likeOperator(name, types.BytesType, false, op.negate))
			}
		}
	}
	escaped := func(fold, negate bool) evalFunc {
		return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			escape := text(a[2])
			if utf8.RuneCountInString(escape) > 1 {
				return nil, sqlstate.New(sqlstate.InvalidEscapeSequence, "invalid escape string").WithHint("Escape string must be empty or one character.")
			}
			s, p := text(a[0]), text(a[1])
			if fold {
				s, p, escape = strings.ToLower(s), strings.ToLower(withBackslashEscape(p, escape)), `\`
			}
			ok, err := like(c, s, p, escape)
			return types.Bool(ok != negate), err
		}
	}
	b.register(scalar.Immutable, []def{
		{"like_escape(text, text, text) bool", escaped(false, false)}, {"not_like_escape(text, text, text) bool", escaped(false, true)},
		{"ilike_escape(text, text, text) bool", escaped(true, false)}, {"not_ilike_escape(text, text, text) bool", escaped(true, true)},
	})
}

func likeOperator(name string, of *types.Type, fold, negate bool) *scalar.Overload {
	match := func(c *scalar.Context, s, p string) (bool, error) {
		if of == types.BytesType { // _ matches one byte
			s, p = fromLatin1(s), fromLatin1(p)
		}
		if fold {
			s, p = strings.ToLower(s), strings.ToLower(p)
		}
		ok, err := like(c, s, p, `\`)
		return ok != negate, err
	}
	eval := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		ok, err := match(c, types.TextOf(a[0]), types.TextOf(a[1]))
		return types.Bool(ok), err
	}
	// The kernel avoids making values of short texts.
	matchRow := func(c *scalar.Context, s, p string) (bool, error) {
		if len(s)+len(p) < scalar.WorkSlice {
			return match(c, s, p)
		}
		a := []types.Datum{types.String(s), types.String(p)}
		d, err := scalar.Compute(c, workBySize(a), a, eval)
		return d == types.Bool(true), err
	}
	return &scalar.Overload{Name: name, Params: []*types.Type{of, of}, Returns: always(types.BoolType), Eval: eval, Work: workBySize,
		Kernel: func(c *scalar.Context, sel []int32, args []*types.Vec, out *types.Vec) error {
			for _, i := range sel {
				ok, err := matchRow(c, args[0].Text[i], args[1].Text[i])
				if err != nil {
					return err
				}
				out.Words[i] = 0
				if ok {
					out.Words[i] = 1
				}
			}
			return nil
		}}
}

// like matches s with a pattern of LIKE, in which % stands for any text and _ for one character. It goes
// back only to the last %, which is enough, and spends work for its steps.
func like(c *scalar.Context, s, p, escape string) (bool, error) {
	backS, backP := -1, 0
	i, j := 0, 0
	for steps := 1; ; steps++ {
		const stepsAtOnce, stepWork = 256, 8
		if steps%stepsAtOnce == 0 {
			if err := c.Spend(stepsAtOnce * stepWork); err != nil {
				return false, err
			}
		}
		if j < len(p) && p[j] == '%' && !strings.HasPrefix(p[j:], escapeOr(escape)) {
			j++
			backS, backP = i, j
			continue
		}
		if i == len(s) {
			return j == len(p), nil
		}
		ok, ds, dp := false, 0, 0
		if j < len(p) {
			literal := j
			if escape != "" && strings.HasPrefix(p[j:], escape) {
				literal += len(escape)
				if literal == len(p) {
					return false, dangling(escape, escape)
				}
			}
			_, ds = utf8.DecodeRuneInString(s[i:])
			if p[j] == '_' && literal == j {
				ok, dp = true, 1
			} else {
				_, n := utf8.DecodeRuneInString(p[literal:])
				ok, ds, dp = strings.HasPrefix(s[i:], p[literal:literal+n]), n, literal+n-j
			}
		}
		switch {
		case ok:
			i, j = i+ds, j+dp
		case backS < 0:
			return false, nil
		default:
			_, n := utf8.DecodeRuneInString(s[backS:])
			backS += n
			i, j = backS, backP
		}
	}
}

// escapeOr returns the escape character, or what is in no pattern.
func escapeOr(escape string) string {
	if escape == "" {
		return "\xff"
	}
	return escape
}

func dangling(rest, escape string) error {
	if escape != "" && rest == escape {
		return sqlstate.New(sqlstate.InvalidEscapeSequence, "LIKE pattern must not end with escape character")
	}
	return nil
}

// fromLatin1 returns the text that has one character for each byte of s.
func fromLatin1(s string) string {
	decoded := make([]byte, 0, len(s))
	for i := range len(s) {
		decoded = utf8.AppendRune(decoded, rune(s[i]))
	}
	return string(decoded)
}

// withBackslashEscape rewrites a pattern of LIKE for the backslash as its escape character. Case
// folding could otherwise turn a letter into the escape character, or the reverse.
func withBackslashEscape(pattern, escape string) string {
	var b strings.Builder
	escaped := false
	for _, r := range pattern {
		if !escaped && string(r) == escape {
			b.WriteByte('\\')
			escaped = true
			continue
		}
		if !escaped && r == '\\' {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
		escaped = false
	}
	return b.String()
}
