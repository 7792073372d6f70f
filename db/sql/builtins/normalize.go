package builtins

import (
	"strings"

	"golang.org/x/text/unicode/norm"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

var normalForms = map[string]norm.Form{"NFC": norm.NFC, "NFD": norm.NFD, "NFKC": norm.NFKC, "NFKD": norm.NFKD}

func addNormalize(b *tables) {
	b.register(scalar.Immutable, []def{{"normalize(text) text", normalize}, {"normalize(text, text) text", normalize}})
}

func normalize(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	form, ok := norm.NFC, true
	if len(a) > 1 {
		form, ok = normalForms[strings.ToUpper(text(a[1]))]
	}
	if !ok {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid normalization form: %s", text(a[1]))
	}
	// A compatibility form can be 11 times as long, so the length is checked while it grows.
	var out []byte
	var segments norm.Iter
	for segments.InitString(form, text(a[0])); !segments.Done(); {
		out = append(out, segments.Next()...)
		if err := types.CheckLength(int64(len(out))); err != nil {
			return nil, err
		}
	}
	return types.String(out), nil
}
