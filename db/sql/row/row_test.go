package row

import (
	"bytes"
	"fmt"
	"math"
	"testing"

	"github.com/cockroachdb/apd/v3"
	"pgregory.net/rapid"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/types"
)

var keyTypes = []*types.Type{
	types.BoolType, types.IntType, types.FloatType, types.DecimalType, types.StringType, types.BytesType, types.DateType, types.TimeType,
	types.TimeTZType, types.TimestampType, types.TimestampTZType, types.IntervalType, types.VarBitType, types.UUIDType, types.OIDType, types.INetType, moods,
	types.JSONType, types.ArrayOf(types.DecimalType), types.ArrayOf(types.BytesType), types.ArrayOf(moods), types.ArrayOf(types.IntervalType), types.ArrayOf(types.JSONType),
}

// moods is an enum to which labels were added between others.
var moods = &types.Type{Family: types.EnumFamily, Name: "mood", Labels: []string{"sad", "ok", "happy"}, LabelIDs: []uint32{100, 256, 70000}}

func drawDatum(t *rapid.T, typ *types.Type, label string) types.Datum {
	if rapid.IntRange(0, 7).Draw(t, label+" null") == 0 {
		return nil
	}
	small := rapid.OneOf(rapid.Int64Range(-300, 300), rapid.Int64())
	switch typ.Family {
	case types.BoolFamily:
		return types.Bool(rapid.Bool().Draw(t, label))
	case types.IntFamily:
		return types.Int(small.Draw(t, label))
	case types.FloatFamily:
		return types.Float(rapid.OneOf(rapid.Float64(), rapid.SampledFrom([]float64{0, math.Copysign(0, -1), math.NaN(), math.Inf(1), math.Inf(-1), 1, -1})).Draw(t, label))
	case types.DecimalFamily:
		if rapid.IntRange(0, 15).Draw(t, label+" special") == 0 {
			return types.Decimal{Decimal: &apd.Decimal{Form: rapid.SampledFrom([]apd.Form{apd.NaN, apd.Infinite}).Draw(t, label)}}
		}
		d := apd.New(small.Draw(t, label), int32(rapid.IntRange(-12, 6).Draw(t, label+" exponent")))
		if rapid.IntRange(0, 3).Draw(t, label+" long") == 0 {
			d.Coeff.Mul(&d.Coeff, apd.NewBigInt(math.MaxInt64))
		}
		return types.Decimal{Decimal: d}
	case types.StringFamily:
		return types.String(rapid.StringOfN(rapid.SampledFrom([]rune{0, 1, 'a', 'b', 0xff}), 0, 4, -1).Draw(t, label))
	case types.BytesFamily:
		return types.Bytes(rapid.SliceOfN(rapid.SampledFrom([]byte{0, 1, 2, 0xfe, 0xff}), 0, 4).Draw(t, label))
	case types.DateFamily:
		return types.Date(rapid.Int32().Draw(t, label))
	case types.TimeFamily:
		return types.Time(rapid.Int64Range(0, 86400e6).Draw(t, label))
	case types.TimeTZFamily:
		return types.TimeTZ{Micros: rapid.Int64Range(0, 3).Draw(t, label) * 3600e6, Offset: int32(rapid.IntRange(-2, 2).Draw(t, label+" offset")) * 3600}
	case types.TimestampFamily:
		return types.Timestamp(small.Draw(t, label))
	case types.TimestampTZFamily:
		return types.TimestampTZ(small.Draw(t, label))
	case types.IntervalFamily:
		return types.Interval{Months: int32(rapid.IntRange(-2, 2).Draw(t, label)), Days: int32(rapid.IntRange(-31, 31).Draw(t, label+" days")), Micros: rapid.Int64Range(-3, 3).Draw(t, label+" hours") * 12 * 3600e6}
	case types.BitFamily:
		n := rapid.IntRange(0, 17).Draw(t, label)
		data := make([]byte, (n+7)/8)
		for i := range n {
			data[i/8] |= byte(rapid.IntRange(0, 1).Draw(t, label+" bit")) << (7 - i%8)
		}
		return types.Bits{Data: string(data), N: n}
	case types.UUIDFamily:
		return types.UUID{byte(rapid.IntRange(0, 2).Draw(t, label)), 0, 1, byte(rapid.IntRange(0, 255).Draw(t, label+" last"))}
	case types.INetFamily:
		ip := types.INet{V6: rapid.Bool().Draw(t, label+" v6")}
		for i := range ip.Size() / 8 {
			ip.Addr[i] = rapid.SampledFrom([]byte{0, 1, 128, 255}).Draw(t, label)
		}
		ip.Prefix = uint8(rapid.IntRange(0, ip.Size()).Draw(t, label+" prefix"))
		return ip
	case types.JSONFamily:
		return drawJSON(t, 2)
	case types.ArrayFamily:
		return drawArray(t, typ)
	case types.OIDFamily:
		return types.OID{ID: rapid.Uint32().Draw(t, label)}
	case types.EnumFamily:
		return types.Enum{Type: typ, Order: int32(rapid.IntRange(0, 2).Draw(t, label))}
	}
	t.Fatalf("no values of %v", typ.Family)
	return nil
}

// drawTable draws a table with a primary index over some columns, and two more indexes.
func drawTable(t *rapid.T) *catalog.Table {
	tab := &catalog.Table{Header: catalog.Header{ID: 104, Name: "t"}}
	n := rapid.IntRange(1, 6).Draw(t, "columns")
	for i := range n {
		typ := rapid.SampledFrom(keyTypes).Draw(t, "type")
		c := catalog.Column{ID: catalog.ColumnID(1 + i*rapid.IntRange(1, 20).Draw(t, "id step")), Name: fmt.Sprintf("c%d", i), Type: typ, State: catalog.Public}
		if i > 0 && c.ID <= tab.Columns[i-1].ID {
			c.ID = tab.Columns[i-1].ID + 1
		}
		tab.Columns = append(tab.Columns, c)
	}
	some := func(label string, atLeast int) (cols []catalog.IndexColumn, has map[catalog.ColumnID]bool) {
		has = map[catalog.ColumnID]bool{}
		order := rapid.Permutation(tab.Columns).Draw(t, label)
		for _, c := range order[:rapid.IntRange(atLeast, n).Draw(t, label+" number")] {
			cols = append(cols, catalog.IndexColumn{Column: c.ID, Desc: rapid.Bool().Draw(t, label+" desc")})
			has[c.ID] = true
		}
		return cols, has
	}
	pk, _ := some("primary", 1)
	tab.Indexes = []catalog.Index{{ID: 1, Name: "primary", Unique: true, Columns: pk, State: catalog.Public}}
	for id := catalog.IndexID(2); id <= 3; id++ {
		x := catalog.Index{ID: id, Name: "x", Unique: id == 3, State: catalog.Public}
		var has map[catalog.ColumnID]bool
		x.Columns, has = some("index", 1)
		for _, c := range pk {
			if !has[c.Column] {
				x.Suffix = append(x.Suffix, c.Column)
				has[c.Column] = true
			}
		}
		for _, c := range tab.Columns {
			if !has[c.ID] && rapid.Bool().Draw(t, "storing") {
				x.Storing = append(x.Storing, c.ID)
			}
		}
		tab.Indexes = append(tab.Indexes, x)
	}
	return tab
}

func drawRow(t *rapid.T, tab *catalog.Table) []types.Datum {
	row := make([]types.Datum, len(tab.Columns))
	for i, c := range tab.Columns {
		for row[i] == nil { // columns of the primary key are never NULL
			if row[i] = drawDatum(t, c.Type, c.Name); !primary(tab, c.ID) {
				break
			}
		}
	}
	return row
}

func primary(tab *catalog.Table, id catalog.ColumnID) bool {
	for _, c := range tab.Indexes[0].Columns {
		if c.Column == id {
			return true
		}
	}
	return false
}

func allColumns(tab *catalog.Table) []catalog.ColumnID {
	var ids []catalog.ColumnID
	for _, c := range tab.Columns {
		ids = append(ids, c.ID)
	}
	return ids
}

// TestRowsComeBackFromEveryIndex: whatever an index has of a row is read back exactly, the digits of decimals and
// signs of zeros included, and in any selection of columns.
func TestRowsComeBackFromEveryIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tab := drawTable(t)
		for i := range tab.Indexes {
			x, err := NewIndex(tab, &tab.Indexes[i])
			if err != nil {
				t.Fatal(err)
			}
			e, err := x.Encoder(allColumns(tab))
			if err != nil {
				t.Fatal(err)
			}
			var wanted []catalog.ColumnID
			var vecs []*types.Vec
			var at []int
			for _, j := range rapid.Permutation(allColumns(tab)).Draw(t, "wanted") {
				if x.Has(j) && rapid.Bool().Draw(t, "want") {
					wanted = append(wanted, j)
					for p, c := range tab.Columns {
						if c.ID == j {
							vecs, at = append(vecs, types.NewVec(c.Type, 0)), append(at, p)
						}
					}
				}
			}
			d, err := x.Decoder(wanted)
			if err != nil {
				t.Fatal(err)
			}
			for n := range 3 {
				row := drawRow(t, tab)
				key, value, err := e.Entry(row)
				if err != nil {
					t.Fatal(err)
				}
				if err := d.Row(key, value, vecs); err != nil {
					t.Fatalf("%s: %v", x.Desc.Name, err)
				}
				for v, p := range at {
					if got := vecs[v].Get(n); !same(got, row[p]) {
						t.Fatalf("index %d, column %d: %v came back as %v", x.Desc.ID, p, row[p], got)
					}
				}
				if s := Print(tab, key); len(s) < 5 || s[:3] != "/t/" {
					t.Fatalf("key %x prints as %s", key, s)
				}
			}
		}
	})
}

// same is stricter than types.Compare: 1.0 is not 1.00.
func same(a, b types.Datum) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	if f, ok := a.(types.Float); ok && f == 0 && math.Signbit(float64(f)) != math.Signbit(float64(b.(types.Float))) {
		return false
	}
	if d, ok := a.(types.Decimal); ok && d.Form == apd.Finite && (d.Exponent != b.(types.Decimal).Exponent || d.Negative != b.(types.Decimal).Negative) {
		return false
	}
	if iv, ok := a.(types.Interval); ok && iv != b {
		return false
	}
	if f := a.Family(); f == types.ArrayFamily || f == types.JSONFamily {
		return types.Compare(a, b) == 0 && types.FormatText(a, nil, nil) == types.FormatText(b, nil, nil)
	}
	return types.Compare(a, b) == 0
}

// TestKeysSortAsRowsDo: entries stand in the order of the indexed columns, and equal values have equal keys. Prefixes
// of keys are bounds of what begins with them.
func TestKeysSortAsRowsDo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tab := drawTable(t)
		x, err := NewIndex(tab, &tab.Indexes[rapid.IntRange(0, 1).Draw(t, "index")])
		if err != nil {
			t.Fatal(err)
		}
		e, _ := x.Encoder(allColumns(tab))
		a, b := drawRow(t, tab), drawRow(t, tab)
		for i := range a { // so that later columns decide often enough
			if rapid.Bool().Draw(t, "equal") {
				b[i] = a[i]
			}
		}
		ka, _, err := e.Entry(a)
		if err != nil {
			t.Fatal(err)
		}
		kb, _, _ := e.Entry(b)
		want := 0
		var prefix []types.Datum
		for i, k := range x.key {
			c := types.Compare(a[e.key[i]], b[e.key[i]])
			if k.desc {
				c = -c
			}
			if want == 0 && c == 0 {
				prefix = append(prefix, a[e.key[i]])
			}
			if want == 0 {
				want = c
			}
		}
		if got := bytes.Compare(ka, kb); got != want {
			t.Fatalf("%v and %v compare as %d, their keys %x and %x as %d", a, b, want, ka, kb, got)
		}
		for n := range len(prefix) + 1 {
			s, ok, err := x.Range(Bound{Values: prefix[:n]}, Bound{Values: prefix[:n]})
			if err != nil || !ok || !s.ContainsKey(ka) || !s.ContainsKey(kb) {
				t.Fatalf("%v holds not both keys: %v", s, err)
			}
		}
		if want < 0 && len(prefix) < len(x.key) {
			at := len(prefix)
			s, ok, _ := x.Range(Bound{Values: append(prefix[:at:at], a[e.key[at]]), Out: true}, Bound{})
			if !ok || s.ContainsKey(ka) || !s.ContainsKey(kb) {
				t.Fatalf("above %v is %x, not %x", s, kb, ka)
			}
			s, ok, _ = x.Range(Bound{}, Bound{Values: append(prefix[:at:at], b[e.key[at]]), Out: true})
			if !ok || !s.ContainsKey(ka) || s.ContainsKey(kb) {
				t.Fatalf("below %v is %x, not %x", s, ka, kb)
			}
		}
	})
}

// TestVectorsMakeTheSameKeys as single values do.
func TestVectorsMakeTheSameKeys(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tab := drawTable(t)
		x, err := NewIndex(tab, &tab.Indexes[1])
		if err != nil {
			t.Fatal(err)
		}
		var vals []types.Datum
		var vecs []*types.Vec
		for _, k := range x.key {
			d := drawDatum(t, k.col.Type, "value")
			v := types.NewVec(k.col.Type, 1)
			v.Append(d)
			vals, vecs = append(vals, d), append(vecs, v)
		}
		want, err := x.AppendPrefix(nil, vals)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := x.AppendVecPrefix(nil, vecs, 0); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%x of values, %x of vectors: %v", want, got, err)
		}
	})
}

func inventory() *catalog.Table {
	return &catalog.Table{
		Header: catalog.Header{ID: 104, Name: "inventory"},
		Columns: []catalog.Column{
			{ID: 1, Name: "id", Type: types.IntType, State: catalog.Public},
			{ID: 2, Name: "name", Type: types.StringType, State: catalog.Public},
			{ID: 3, Name: "price", Type: types.DecimalType, State: catalog.Public},
		},
		Indexes: []catalog.Index{
			{ID: 1, Name: "primary", Unique: true, Columns: []catalog.IndexColumn{{Column: 1}}, State: catalog.Public},
			{ID: 2, Name: "name_idx", Columns: []catalog.IndexColumn{{Column: 2}}, Suffix: []catalog.ColumnID{1}, State: catalog.Public},
			{ID: 3, Name: "price_key", Unique: true, Columns: []catalog.IndexColumn{{Column: 3, Desc: true}}, Suffix: []catalog.ColumnID{1}, State: catalog.Public},
		},
	}
}

// TestEntriesOfARow shows keys and values as they are on disk: they must never change.
func TestEntriesOfARow(t *testing.T) {
	tab := inventory()
	price, _, _ := apd.NewFromString("1.10")
	want := []string{
		`/inventory/primary/4 = 01 0b 03 42 61 74 07 05 04 00 03 01 6e`,
		`/inventory/name_idx/"Bat"/4 = 01`,
		`/inventory/price_key/1.1 = 01 05 08 0b 05 04 00 03 01 6e`,
		`/inventory/price_key/NULL/4 = 01 05 08`,
	}
	var got []string
	for i, row := range [][]types.Datum{
		{types.Int(4), types.String("Bat"), types.Decimal{Decimal: price}}, {types.Int(4), types.String("Bat"), types.Decimal{Decimal: price}},
		{types.Int(4), types.String("Bat"), types.Decimal{Decimal: price}}, {types.Int(4), nil, nil},
	} {
		x, err := NewIndex(tab, &tab.Indexes[min(i, 2)])
		if err != nil {
			t.Fatal(err)
		}
		e, _ := x.Encoder(allColumns(tab))
		k, v, err := e.Entry(row)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%s = % x", Print(tab, k), v))
	}
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("%s\n  want %s", got[i], want[i])
		}
	}
}

// TestMissingColumns: rows that were written before a column was there have what the descriptor says, and an
// explicit NULL stays one. Columns that are gone are skipped.
func TestMissingColumns(t *testing.T) {
	tab := inventory()
	x, _ := NewIndex(tab, &tab.Indexes[0])
	e, _ := x.Encoder(allColumns(tab))
	k, v, _ := e.Entry([]types.Datum{types.Int(1), types.String("x"), nil})
	tab.Columns = append(tab.Columns[:1:1], tab.Columns[2], catalog.Column{ID: 4, Name: "stock", Type: types.IntType, Missing: EncodeValue(types.IntType, types.Int(7))})
	x, _ = NewIndex(tab, &tab.Indexes[0])
	d, err := x.Decoder([]catalog.ColumnID{4, 3})
	if err != nil {
		t.Fatal(err)
	}
	out := []*types.Vec{types.NewVec(types.IntType, 0), types.NewVec(types.DecimalType, 0)}
	e, _ = x.Encoder([]catalog.ColumnID{1, 3, 4})
	k2, v2, _ := e.Entry([]types.Datum{types.Int(2), nil, nil})
	if err := d.Row(k, v, out); err != nil {
		t.Fatal(err)
	}
	if err := d.Row(k2, v2, out); err != nil {
		t.Fatal(err)
	}
	if out[0].Get(0) != types.Int(7) || out[0].Get(1) != nil || out[1].Get(0) != nil {
		t.Errorf("stock is %v and %v, price %v", out[0].Get(0), out[0].Get(1), out[1].Get(0))
	}
}

// FuzzDecoder: whatever a disk returns, a decoder gives a row or an error.
func FuzzDecoder(f *testing.F) {
	tab := &catalog.Table{Header: catalog.Header{ID: 104, Name: "t"}, Indexes: []catalog.Index{{ID: 1, Name: "primary", Unique: true}}}
	for i, typ := range keyTypes {
		id := catalog.ColumnID(i + 1)
		tab.Columns = append(tab.Columns, catalog.Column{ID: id, Name: "c", Type: typ, State: catalog.Public})
		tab.Indexes[0].Columns = append(tab.Indexes[0].Columns, catalog.IndexColumn{Column: id, Desc: i%3 == 0})
	}
	f.Add([]byte{0x10}, []byte{1, 4, 2})
	f.Add([]byte{}, []byte{})
	f.Fuzz(func(t *testing.T, k, v []byte) {
		for i, typ := range keyTypes {
			one := *tab
			one.Indexes = []catalog.Index{{ID: 1, Name: "primary", Unique: true, Columns: tab.Indexes[0].Columns[i : i+1]}}
			x, err := NewIndex(&one, &one.Indexes[0])
			if err != nil {
				t.Fatal(err)
			}
			d, _ := x.Decoder([]catalog.ColumnID{catalog.ColumnID(i + 1)})
			out := []*types.Vec{types.NewVec(typ, 0)}
			key := append(x.prefix[:len(x.prefix):len(x.prefix)], k...)
			if d.Row(key, append([]byte{valueFormat}, v...), out) != nil {
				continue
			}
			if out[0].Len() != 1 {
				t.Fatalf("%d rows of one", out[0].Len())
			}
			Print(&one, keys.Key(key))
		}
	})
}
