package builtins

import (
	"encoding/hex"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addBytes has functions that read or cut BYTES.
func addBytes(b *tables) {
	size := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(len(types.TextOf(a[0]))), nil
	}
	// kept is how many of n bytes stay: a negative count says how many go.
	kept := func(n int, count int64) int {
		if count < 0 {
			return int(max(int64(n)+count, 0))
		}
		return int(min(count, int64(n)))
	}
	b.register(scalar.Immutable, []def{
		{"char_length(bytea) int", size}, {"character_length(bytea) int", size},
		{"left(bytea, int) bytea", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			s := a[0].(types.Bytes)
			return s[:kept(len(s), integer(a[1]))], nil
		}},
		{"right(bytea, int) bytea", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			s := a[0].(types.Bytes)
			return s[len(s)-kept(len(s), integer(a[1])):], nil
		}},
		{"to_hex(text) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return encodeHex(types.TextOf(a[0]))
		}},
		{"btrim(bytea, bytea) bytea", trimBytes(true, true)}, {"ltrim(bytea, bytea) bytea", trimBytes(true, false)},
		{"rtrim(bytea, bytea) bytea", trimBytes(false, true)},
		{"overlay(bytea, bytea, int) bytea", overlayBytes}, {"overlay(bytea, bytea, int, int) bytea", overlayBytes},
		{"strpos(bytea, bytea) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(strings.Index(types.TextOf(a[0]), types.TextOf(a[1])) + 1), nil
		}},
		{"get_bit(bytea, int) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, at := a[0].(types.Bytes), integer(a[1])
			if err := byteIndex(at, 8*len(s)); err != nil {
				return nil, err
			}
			return types.Int(s[at/8] >> (at % 8) & 1), nil
		}},
		{"set_bit(bytea, int, int) bytea", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			p, at, to := content(a[0]), integer(a[1]), integer(a[2])
			if err := byteIndex(at, 8*len(p)); err != nil {
				return nil, err
			}
			if to != 0 && to != 1 {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "new bit must be 0 or 1")
			}
			p[at/8] = p[at/8]&^(1<<(at%8)) | byte(to)<<(at%8)
			return types.Bytes(p), nil
		}},
	})
}

func encodeHex(s string) (types.Datum, error) {
	if err := types.CheckLength(2 * int64(len(s))); err != nil {
		return nil, err
	}
	return types.String(hex.EncodeToString([]byte(s))), nil
}

func trimBytes(left, right bool) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		s, set := a[0].(types.Bytes), types.TextOf(a[1])
		for left && s != "" && strings.IndexByte(set, s[0]) >= 0 {
			s = s[1:]
		}
		for right && s != "" && strings.IndexByte(set, s[len(s)-1]) >= 0 {
			s = s[:len(s)-1]
		}
		return s, nil
	}
}

func overlayBytes(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	s, with := a[0].(types.Bytes), a[1].(types.Bytes)
	from, to, err := overlayBounds(c, a, len(s), len(with))
	if err != nil {
		return nil, err
	}
	d, err := joinTexts("", []types.Datum{s[:from], with, s[to:]})
	return types.Bytes(types.TextOf(d)), err
}

// isLatin1 tells the two encodings apart that convert_from and convert_to know.
func isLatin1(name string) (bool, error) {
	switch strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(name)) {
	case "utf8", "unicode", "cp65001":
		return false, nil
	case "latin1", "iso88591", "cp28591":
		return true, nil
	}
	return false, sqlstate.New(sqlstate.InvalidParameterValue, "invalid encoding name \"%s\"", name).WithHint("UTF8 and LATIN1 are the encodings here.")
}

func decodeText(c *scalar.Context, p []byte, encoding string) (types.Datum, error) {
	latin1, err := isLatin1(encoding)
	switch {
	case err != nil:
		return nil, err
	case latin1:
		p = []byte(fromLatin1(string(p)))
	}
	return types.ParseText(string(p), types.StringType, c.Format())
}

func encodeText(s, encoding string) (types.Datum, error) {
	if latin1, err := isLatin1(encoding); err != nil || !latin1 {
		return types.Bytes(s), err
	}
	var p []byte
	for _, r := range s {
		if r > 0xff {
			return nil, sqlstate.New("22P05", `character %q has no representation in encoding "LATIN1"`, r)
		}
		p = append(p, byte(r))
	}
	return types.Bytes(p), nil
}
