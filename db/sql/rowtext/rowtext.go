package rowtext

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
)

// Value is the value of one column.
type Value struct {
	Column string
	Text   string // "NULL" if IsNull is set
	IsNull bool
}

// Decode returns the stored columns of a row in the primary index, except those of its key.
func Decode(t *catalog.Table, key, stored []byte) (values []Value, err error) {
	var ids []catalog.ColumnID
	var vectors []*types.Vec
	for _, c := range t.Columns {
		inKey := slices.ContainsFunc(t.Primary().Columns, func(k catalog.IndexColumn) bool { return k.Column == c.ID })
		if !inKey && !c.Virtual {
			ids = append(ids, c.ID)
			vectors = append(vectors, types.NewVec(c.Type, 1))
			values = append(values, Value{Column: c.Name, Text: "NULL", IsNull: true})
		}
	}
	index, err := row.NewIndex(t, t.Primary())
	if err != nil {
		return nil, err
	}
	decoder, err := index.Decoder(ids)
	if err != nil {
		return nil, err
	}
	if err := decoder.Row(key, stored, vectors); err != nil {
		return nil, err
	}
	format := types.DefaultFormat()
	for i, v := range vectors {
		if d := v.Get(0); d != nil {
			values[i] = Value{Column: values[i].Column, Text: types.FormatText(d, v.Type, &format)}
		}
	}
	return values, nil
}

var decimalNumber = regexp.MustCompile(`-?\d+(?:\.\d+)?`)

// Numbers returns the decimal numbers in a text.
func Numbers(text string) []string { return decimalNumber.FindAllString(text, -1) }

// ParseNumber returns the value of a decimal number, or nil for any other text.
func ParseNumber(text string) *big.Rat {
	if decimalNumber.FindString(text) != text {
		return nil
	}
	n, _ := new(big.Rat).SetString(text)
	return n
}

// Offsets returns the changes of the numbers in a text, such as a JSON document. It reports
// whether the rest of the text is unchanged.
func Offsets(from, to string) (offsets string, ok bool) {
	if !slices.Equal(decimalNumber.Split(from, -1), decimalNumber.Split(to, -1)) {
		return "", false
	}
	old := Numbers(from)
	for i, text := range Numbers(to) {
		offset := new(big.Rat).Sub(ParseNumber(text), ParseNumber(old[i]))
		if offset.Sign() != 0 {
			offsets += fmt.Sprintf("%d:%s ", i, offset.RatString())
		}
	}
	return offsets, true
}
