package builtins

import (
	"strings"

	"simulacrum/db/sql/types"
)

// textBuilder builds a text of at most types.MaxValueSize bytes. It drops a write that would exceed
// the limit, and from then on reports an error.
type textBuilder struct {
	b   strings.Builder
	err error
}

func (t *textBuilder) write(s string) {
	if t.err == nil {
		if t.err = types.CheckLength(int64(t.b.Len()) + int64(len(s))); t.err == nil {
			t.b.WriteString(s)
		}
	}
}

func (t *textBuilder) result() (types.Datum, error) {
	if t.err != nil {
		return nil, t.err
	}
	return types.String(t.b.String()), nil
}

// joinTexts joins the texts among a, leaving out NULLs.
func joinTexts(separator string, a []types.Datum) (types.Datum, error) {
	parts := make([]string, 0, len(a))
	size := -int64(len(separator))
	for _, d := range a {
		if d != nil {
			parts = append(parts, types.TextOf(d))
			size += int64(len(separator)) + int64(len(types.TextOf(d)))
		}
	}
	if err := types.CheckLength(size); err != nil {
		return nil, err
	}
	return types.String(strings.Join(parts, separator)), nil
}
