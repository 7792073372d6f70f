package builtins

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"hash/crc32"
	"hash/fnv"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// content is the bytes of a text or a BYTES.
func content(d types.Datum) []byte { return []byte(types.TextOf(d)) }

//house:flat declarations
func addEncodings(b *tables) {
	for _, h := range []struct {
		name string
		sum  func([]byte) []byte
	}{
		{"md5", func(p []byte) []byte { s := md5.Sum(p); return s[:] }}, {"sha1", func(p []byte) []byte { s := sha1.Sum(p); return s[:] }},
		{"sha224", func(p []byte) []byte { s := sha256.Sum224(p); return s[:] }}, {"sha256", func(p []byte) []byte { s := sha256.Sum256(p); return s[:] }},
		{"sha384", func(p []byte) []byte { s := sha512.Sum384(p); return s[:] }}, {"sha512", func(p []byte) []byte { s := sha512.Sum512(p); return s[:] }},
	} {
		// The variadic forms are CockroachDB's: they pass over NULLs and give NULL for nothing.
		f := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			p, err := joined(a)
			if p == nil {
				return nil, err
			}
			return types.String(hex.EncodeToString(h.sum(p))), nil
		}
		b.register(scalar.Immutable, []def{{"?" + h.name + "(text...) text", f}, {"?" + h.name + "(bytea...) text", f}})
		if h.name != "md5" && h.name != "sha1" {
			b.registerPostgres(scalar.Immutable, []def{{h.name + "(bytea) bytea", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return types.Bytes(h.sum(content(a[0]))), nil
			}}})
		}
	}
	for _, h := range []struct {
		name string
		sum  func([]byte) int64
	}{
		{"fnv32", func(p []byte) int64 { h := fnv.New32(); _, _ = h.Write(p); return int64(h.Sum32()) }},
		{"fnv32a", func(p []byte) int64 { h := fnv.New32a(); _, _ = h.Write(p); return int64(h.Sum32()) }},
		{"fnv64", func(p []byte) int64 { h := fnv.New64(); _, _ = h.Write(p); return int64(h.Sum64()) }},
		{"fnv64a", func(p []byte) int64 { h := fnv.New64a(); _, _ = h.Write(p); return int64(h.Sum64()) }},
		{"crc32ieee", func(p []byte) int64 { return int64(crc32.ChecksumIEEE(p)) }},
		{"crc32c", func(p []byte) int64 { return int64(crc32.Checksum(p, crc32.MakeTable(crc32.Castagnoli))) }},
	} {
		f := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			p, err := joined(a)
			if p == nil {
				return nil, err
			}
			return types.Int(h.sum(p)), nil
		}
		b.register(scalar.Immutable, []def{{"?" + h.name + "(text...) int", f}, {"?" + h.name + "(bytea...) int", f}})
	}
	b.register(scalar.Immutable, []def{
		{"encode(bytea, text) text", encode}, {"decode(text, text) bytea", decode},
		{"to_hex(int) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.String(strconv.FormatUint(uint64(integer(a[0])), 16)), nil
		}},
		{"to_hex(int4) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.String(strconv.FormatUint(uint64(uint32(integer(a[0]))), 16)), nil
		}},
		{"to_hex(bytea) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return encodeHex(types.TextOf(a[0]))
		}},
		{"to_english(int) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.String(english(integer(a[0]))), nil
		}},
		{"quote_ident(text) text", ofText(QuoteIdent)},
		{"quote_literal(astext) text", ofText(quoteLiteral)},
		{"?quote_nullable(astext) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if a[0] == nil {
				return types.String("NULL"), nil
			}
			return types.String(quoteLiteral(text(a[0]))), nil
		}},
		{"?format(text, astext...) text", format},
		{"get_byte(bytea, int) int", getByte}, {"set_byte(bytea, int, int) bytea", setByte},
		{"convert_from(bytea, text) text", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			return decodeText(c, content(a[0]), text(a[1]))
		}},
		{"convert_to(text, text) bytea", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return encodeText(text(a[0]), text(a[1]))
		}},
	})
	for _, signature := range []string{"?concat(any...) text", "?concat_ws(text, any...) text", "?format(text, any...) text"} {
		s := parseSignature(signature)
		general := b.functions[s.name][0].Eval
		b.postgres[s.name] = append(b.postgres[s.name], b.printingOverload(signature, printing(len(s.params)-1, general)))
	}
}

// joined concatenates the arguments that are not NULL. It returns nil if there are none.
func joined(a []types.Datum) ([]byte, error) {
	d, err := joinTexts("", a)
	if err != nil || !slices.ContainsFunc(a, func(d types.Datum) bool { return d != nil }) {
		return nil, err
	}
	return append([]byte{}, text(d)...), nil
}

// printing returns f with its arguments from the first-th on replaced by their output text. Unlike
// a cast to text, that is "t" for true, and it exists for arrays.
func printing(first int, f evalFunc) typedFunc {
	return func(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
		printed := slices.Clone(a)
		size := int64(0)
		for i := first; i < len(a); i++ {
			if a[i] != nil {
				s := types.FormatText(a[i], t.at(i), c.Format())
				if size += int64(len(s)); size > types.MaxValueSize {
					return nil, types.ErrValueTooLarge()
				}
				printed[i] = types.String(s)
			}
		}
		return f(c, printed)
	}
}

func encode(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	p := content(a[0])
	switch strings.ToLower(text(a[1])) {
	case "hex":
		return encodeHex(types.TextOf(a[0]))
	case "escape":
		var b textBuilder
		for i := 0; i < len(p) && b.err == nil; i++ {
			switch c := p[i]; {
			case c == '\\':
				b.write(`\\`)
			case c == 0 || c >= 0x80:
				b.write(string([]byte{'\\', '0' + c>>6, '0' + c>>3&7, '0' + c&7}))
			default:
				b.write(string(p[i : i+1]))
			}
		}
		return b.result()
	case "base64":
		if err := types.CheckLength(int64(base64.StdEncoding.EncodedLen(len(p))) * 77 / 76); err != nil {
			return nil, err
		}
		s := base64.StdEncoding.EncodeToString(p)
		var b strings.Builder
		for len(s) > 76 || len(s) == 76 && s[75] != '=' {
			b.WriteString(s[:76] + "\n")
			s = s[76:]
		}
		return types.String(b.String() + s), nil
	}
	return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized encoding: \"%s\"", text(a[1]))
}

func decode(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	s := text(a[0])
	switch strings.ToLower(text(a[1])) {
	case "hex":
		return types.ParseText(`\x`+s, types.BytesType, nil)
	case "escape":
		if strings.HasPrefix(s, `\x`) {
			return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "invalid input syntax for type bytea")
		}
		return types.ParseText(s, types.BytesType, nil)
	case "base64":
		p, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(s), ""))
		if err != nil {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid base64 end sequence").WithHint("Input data is missing padding, is truncated, or is otherwise corrupted.")
		}
		return types.Bytes(p), nil
	}
	return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized encoding: \"%s\"", text(a[1]))
}

func byteIndex(n int64, size int) error {
	if n < 0 || n >= int64(size) {
		return sqlstate.New(sqlstate.ArraySubscriptError, "index %d out of valid range, 0..%d", n, size-1)
	}
	return nil
}

func getByte(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	p, n := content(a[0]), integer(a[1])
	if err := byteIndex(n, len(p)); err != nil {
		return nil, err
	}
	return types.Int(p[n]), nil
}

func setByte(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	p, n := content(a[0]), integer(a[1])
	if err := byteIndex(n, len(p)); err != nil {
		return nil, err
	}
	p[n] = byte(integer(a[2]))
	return types.Bytes(p), nil
}

// reserved are the words that an identifier must be quoted for, as PostgreSQL's grammar has them.
var reserved = map[string]bool{}

func init() {
	for _, w := range strings.Fields(`all analyse analyze and any array as asc asymmetric authorization between bigint binary bit boolean both case cast char
		character check coalesce collate collation column concurrently constraint create cross current_catalog current_date current_role current_schema current_time
		current_timestamp current_user dec decimal default deferrable desc distinct do else end except exists extract false fetch float for foreign freeze from full
		grant greatest group grouping having ilike in initially inner inout int integer intersect interval into is isnull join lateral leading least left like limit
		localtime localtimestamp national natural nchar none normalize not notnull null nullif numeric offset on only or order out outer overlaps overlay placing
		position precision primary real references returning right row select session_user setof similar smallint some substring symmetric table tablesample then time
		timestamp to trailing treat trim true union unique user using values varchar variadic verbose when where window with xmlattributes xmlconcat xmlelement xmlexists
		xmlforest xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable`) {
		reserved[w] = true
	}
}

// QuoteIdent quotes an identifier where SQL would read it as something else.
func QuoteIdent(s string) string {
	plain := s != "" && !reserved[s]
	for i := range len(s) {
		c := s[i]
		plain = plain && (c >= 'a' && c <= 'z' || c == '_' || i > 0 && (c >= '0' && c <= '9' || c == '$' && false))
	}
	if plain {
		return s
	}
	return `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
}

func quoteLiteral(s string) string {
	q := "'" + strings.ReplaceAll(s, "'", "''") + "'"
	if strings.Contains(s, `\`) {
		return "E" + strings.ReplaceAll(q, `\`, `\\`)
	}
	return q
}

// format implements format('%s %I %L', ...), with positions (%2$s) and widths (%-10s, %*s).
func format(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	if a[0] == nil {
		return nil, nil
	}
	f, args, next := text(a[0]), a[1:], 0
	tooFew := sqlstate.New(sqlstate.InvalidParameterValue, "too few arguments for format()")
	var b textBuilder
	for i := 0; i < len(f) && b.err == nil; i++ {
		if f[i] != '%' {
			b.write(f[i : i+1])
			continue
		}
		i++
		if i < len(f) && f[i] == '%' {
			b.write("%")
			continue
		}
		spec, n, err := parseFormatSpecifier(f[i:])
		if err != nil {
			return nil, err
		}
		i += n - 1
		left, width := spec.left, spec.width
		if spec.widthArg >= 0 {
			if spec.widthArg > 0 {
				next = spec.widthArg - 1
			}
			if next >= len(args) {
				return nil, tooFew
			}
			if args[next] != nil {
				n, err := types.ParseText(text(args[next]), types.Int4Type, nil)
				if err != nil {
					return nil, err
				}
				width = int(integer(n))
			}
			if next++; width < 0 {
				left, width = true, -width
			}
		}
		if spec.arg > 0 {
			next = spec.arg - 1
		}
		if next >= len(args) {
			return nil, tooFew
		}
		s, err := formatted(f[i], args[next])
		if err != nil {
			return nil, err
		}
		next++
		// The arguments do not show this work, so the call was not paced for it.
		if err := c.Spend(boundedCount(types.Int(width))); err != nil {
			return nil, err
		}
		p, err := padText(s, int64(max(width, utf8.RuneCountInString(s))), " ", !left)
		if err != nil {
			return nil, err
		}
		b.write(text(p))
	}
	return b.result()
}

// formatSpecifier is what follows a % in format: [arg$][-][width|*[arg$]]type.
type formatSpecifier struct {
	arg      int // counted from 1; 0 for the next argument
	widthArg int // likewise, or -1 if the width is a number
	width    int
	left     bool
}

var formatSpecifierSyntax = regexp.MustCompile(`^(?:(\d+)\$)?(-*)(?:(\*)(?:(\d+)\$)?|(\d*))[sIL]`)

// parseFormatSpecifier returns the specifier at the start of s and its length.
func parseFormatSpecifier(s string) (spec formatSpecifier, length int, err error) {
	m := formatSpecifierSyntax.FindStringSubmatch(s)
	if m == nil {
		return spec, 0, sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized format() type specifier in \"%%%s\"", firstRunes(s, 8)).
			WithHint("For a single \"%%\" use \"%%%%\".")
	}
	parse := func(digits string, isPosition bool) int {
		n, problem := strconv.ParseInt("0"+digits, 10, 32)
		if problem != nil {
			err = sqlstate.New(sqlstate.NumericValueOutOfRange, "number is out of range")
		} else if isPosition && digits != "" && n == 0 {
			err = sqlstate.New(sqlstate.InvalidParameterValue, "format specifies argument 0, but arguments are numbered from 1")
		}
		return int(n)
	}
	spec = formatSpecifier{arg: parse(m[1], true), left: m[2] != "", widthArg: parse(m[4], true), width: parse(m[5], false)}
	if m[3] == "" {
		spec.widthArg = -1
	}
	return spec, len(m[0]), err
}

func formatted(kind byte, d types.Datum) (string, error) {
	switch {
	case d == nil && kind == 's':
		return "", nil
	case d == nil && kind == 'L':
		return "NULL", nil
	case d == nil:
		return "", sqlstate.New(sqlstate.NullValueNotAllowed, "null values cannot be formatted as an SQL identifier")
	case kind == 'I':
		return QuoteIdent(text(d)), nil
	case kind == 'L':
		return quoteLiteral(text(d)), nil
	}
	return text(d), nil
}

// english is CockroachDB's to_english: the digits as words.
func english(n int64) string {
	s := strconv.FormatInt(n, 10)
	words := make([]string, 0, len(s))
	for _, c := range s {
		if c == '-' {
			words = append(words, "minus")
			continue
		}
		words = append(words, []string{"zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}[c-'0'])
	}
	return strings.Join(words, "-")
}
