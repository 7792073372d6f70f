package flow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	values := sampleValues(t)
	formats.Run(t, "flow", func(s *formats.Suite) {
		s.ExportedOnly = true
		s.Skip("scalar.Settings", "SearchPath", "Region", "Replica", "Pinned")
		s.Only("kv.Txn", "Name") // db/kv has the full samples
		s.Only("sqlstate.Error", "Code", "Message", "Detail", "Hint")
		s.Only("types.Zone", "Name")
		formats.Adjust(s, func(z *types.Zone) { z.Name, z.Location = "no such zone", time.FixedZone("no such zone", 5400) })
		formats.Message[Request](s, "request", Kind.Request)
		formats.Message(s, "response rows", Kind.Response, func(m *Response) { m.End = nil })
		formats.Message(s, "response end", Kind.Response, func(m *Response) { m.Rows, m.End.Err, m.End.Other = nil, nil, "" })
		formats.Message(s, "response error", Kind.Response, func(m *Response) { *m = Response{End: &End{Err: m.End.Err}} })
		formats.Message(s, "response other", Kind.Response, func(m *Response) { *m = Response{End: &End{Other: m.End.Other}} })
	})
	formats.Run(t, "values", func(s *formats.Suite) {
		for _, name := range slices.Sorted(maps.Keys(values)) {
			checkSentValues(t, s, name, values[name])
			checkStoredValues(t, s, name, values[name])
		}
	})
}

// sampleTexts has values of the built-in types, separated by " ; ". The first two are ascending.
var sampleTexts = map[string]string{
	"bool": "f ; t", "int2": "-300 ; 7", "int4": "-70000 ; 300", "float4": "-1.5 ; 2.25",
	"int8":    "-1 ; 0 ; 109 ; 110 ; 70000 ; -9223372036854775808 ; 9223372036854775807",
	"float8":  "-1.5 ; 1e100 ; -0 ; NaN ; -Infinity",
	"numeric": "-12.50 ; 0.001 ; 0 ; 123456789012345678901234567890 ; NaN ; Infinity",
	"text":    "a ; é ; ", "varchar": "a ; b", "bpchar": "a ; b", "bytea": `\x0001 ; \xff00`, "citext": "Ab ; c",
	"date": "1969-07-20 ; 2024-02-29 ; infinity", "time": "01:02:03.000004 ; 24:00", "timetz": "01:02:03+05:30 ; 12:00-08",
	"timestamp": "1969-07-20 20:17:40.5 ; 2024-02-29 01:02:03", "timestamptz": "1969-07-20 20:17:40+02 ; 2024-02-29 01:02:03Z",
	"interval": "-1 day ; 1 year 2 months 3 days 04:05:06.7", "varbit": "101 ; 1111000011", "oid": "1 ; 4000000000",
	"inet": "192.0.2.1/24 ; 2001:db8::1", "cidr": "192.0.2.0/24", "macaddr": "08:00:2b:01:02:03",
	"uuid":  "00112233-4455-6677-8899-aabbccddeeff ; ffeeddcc-bbaa-9988-7766-554433221100",
	"jsonb": `{"a": [1.50, "x", null, true, false], "bb": {}} ; [] ; "s"`, "json": `{"b":1,  "a":2}`, "jsonpath": "$.a[*] ? (@ > 1)",
	"tsvector": "cat:1A,3 fat:2", "tsquery": "fat & !cat:* <-> rat", "regconfig": "english", "pg_snapshot": "10:20:12,15",
	"int4range": "[1,5) ; empty ; (,3)", "int8range": "[1,5)", "numrange": "(1.50,2.5]", "daterange": "[2024-01-01,)",
	"tsrange": "[2024-01-01,2024-02-01)", "tstzrange": "[2024-01-01 00:00Z,2024-02-01 00:00Z]",
	"point": "(1.5,-2)", "box": "(3,4),(1,2)", "hstore": "a=>1,b=>NULL", "ltree": "a.b.c", "lquery": "a.*{1,2}.c",
	"ltxtquery": "a & !b", "regdictionary": "unaccent", "xid": "301", "cid": "302", "xid8": "303",
}

// sampleValues returns a vector for each type, which ends with NULL. It fails if a family has none.
func sampleValues(t *testing.T) map[string]*types.Vec {
	values, covered := map[string]*types.Vec{}, map[types.Family]bool{types.UnknownFamily: true, types.VoidFamily: true, types.AnyFamily: true}
	add := func(name string, typ *types.Type, texts ...string) {
		v := types.NewVec(typ, 0)
		for _, text := range texts {
			d, err := types.ParseText(text, typ, new(types.DefaultFormat()))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			v.Append(d)
		}
		v.AppendNull()
		values[name], covered[typ.Family] = v, true
	}
	for name, list := range sampleTexts {
		typ, texts := cmp.Or(types.NamedIn(name, true), types.ExtensionType(name)), strings.Split(list, " ; ")
		if typ == nil {
			t.Fatalf("no type %s", name)
		}
		add(name, typ, texts...)
		if r := types.UserRange("r", 301, typ); r != nil {
			add("range of "+name, r, fmt.Sprintf("[%q,%q)", texts[0], texts[1]))
		}
	}
	enum := types.EnumOf("mood", 301, []string{"sad", "glad"})
	enum.LabelIDs = []uint32{700, 900}
	add("enum", enum, "sad", "glad")
	add("array", types.ArrayOf(types.StringType), "{a,NULL}", "{}", "[2:3][1:1]={{a},{b}}")
	add("composite", types.CompositeOf("pair", 302, []*types.Type{types.IntType, types.StringType}, []string{"a", "b"}), "(1,x)", "(,y)")
	add("collated", types.StringType.WithCollation(&types.Collation{Name: "german", Locale: "de"}), "Äb")
	add("folded", types.StringType.WithCollation(&types.Collation{Name: "ci", Locale: "und-u-ks-level2", Nondeterministic: true}), "Äb")
	for i := range 256 {
		if f := types.Family(i); !covered[f] && (f < types.NumFamilies || f.IsCanonical() || f.Definition() != nil) {
			t.Errorf("type family %d has no sample: add a gate in db/version, and values to sampleTexts (see CONTRIBUTING.md)", f)
		}
	}
	return values
}

func wantSameValue(t *testing.T, sample string, typ *types.Type, got, want types.Datum) {
	t.Helper()
	format := new(types.DefaultFormat())
	if (got == nil) != (want == nil) || want != nil && types.FormatText(got, typ, format) != types.FormatText(want, typ, format) {
		t.Errorf("sample %q decodes to %v, want %v (see CONTRIBUTING.md)", sample, got, want)
	}
}

// checkSentValues checks the encodings that nodes exchange, and the hash that routes rows.
func checkSentValues(t *testing.T, s *formats.Suite, name string, v *types.Vec) {
	batch, cols := &types.Batch{N: v.Len(), Cols: []*types.Vec{v}}, []plan.Col{{ID: 1, Type: v.Type}}
	decoded, err := exec.DecodeBatch(s.Bytes("batch "+name, exec.EncodeBatch(nil, batch)), cols)
	if err != nil {
		t.Errorf("batch %s: %v", name, err)
		return
	}
	b := types.AppendType(nil, v.Type)
	for i := range batch.N {
		b = v.AppendValue(types.AppendDatum(b, v.Get(i)), i)
	}
	r, read := codec.NewReader(s.Bytes("datums "+name, b)), types.NewVec(v.Type, 0)
	if typ := types.ReadType(r); !types.Equal(typ, v.Type) {
		t.Errorf("the sample of type %s decodes to %s", v.Type, typ)
	}
	for i := range batch.N {
		wantSameValue(t, "batch "+name, v.Type, decoded.Cols[0].Get(i), v.Get(i))
		wantSameValue(t, "datums "+name, v.Type, types.ReadDatum(r, v.Type), v.Get(i))
		read.ReadValue(r)
		wantSameValue(t, "datums "+name, v.Type, read.Get(i), v.Get(i))
	}
	var buckets []int
	err = formats.Must(exec.NewDealer(cols, []scalar.Col{1}, 997)).Deal(batch, func(bucket int, _ *types.Batch) error {
		buckets = append(buckets, bucket)
		return nil
	})
	s.Pin("buckets "+name, fmt.Sprint(formats.Must(buckets, err)))
}

// checkStoredValues checks the entries of a primary index, a descending unique index and a
// non-unique index, the hashes that choose shards and partitions, and the terms of an inverted index.
func checkStoredValues(t *testing.T, s *formats.Suite, name string, v *types.Vec) {
	ids := []catalog.ColumnID{1, 20}
	table := &catalog.Table{Header: catalog.Header{ID: 301},
		Columns: []catalog.Column{{ID: 1, Type: types.IntType, State: catalog.Public}, {ID: 20, Type: v.Type, State: catalog.Public}},
		Indexes: []catalog.Index{{ID: 1, Unique: true, Columns: []catalog.IndexColumn{{Column: 1}}, Storing: ids[1:]}},
	}
	if row.Keyable(v.Type) {
		table.Indexes = append(table.Indexes,
			catalog.Index{ID: 2, Unique: true, Columns: []catalog.IndexColumn{{Column: 20, Desc: true}}, Suffix: ids[:1]},
			catalog.Index{ID: 3, Columns: []catalog.IndexColumn{{Column: 20}}, Suffix: ids[:1]})
	}
	for n := range table.Indexes {
		index, sample := formats.Must(row.NewIndex(table, &table.Indexes[n])), fmt.Sprintf("index %d %s", n+1, name)
		var b []byte
		for i := range v.Len() {
			key, value, err := formats.Must(index.Encoder(ids)).Entry([]types.Datum{types.Int(i), v.Get(i)})
			b = codec.AppendBytes(codec.AppendBytes(b, key), formats.Must(value, err))
		}
		r, out := codec.NewReader(s.Bytes(sample, b)), []*types.Vec{types.NewVec(types.IntType, 0), types.NewVec(v.Type, 0)}
		for i := range v.Len() {
			if err := formats.Must(index.Decoder(ids)).Row(r.Bytes(), r.Bytes(), out); err != nil {
				t.Errorf("%s: %v", sample, err)
				return
			}
			wantSameValue(t, sample, types.IntType, out[0].Get(i), types.Int(i))
			wantSameValue(t, sample, v.Type, out[1].Get(i), v.Get(i))
		}
	}
	got, err := row.DecodeValue(v.Type, s.Bytes("default "+name, row.EncodeValue(v.Type, v.Get(0))))
	if wantSameValue(t, "default "+name, v.Type, got, v.Get(0)); err != nil {
		t.Errorf("default %s: %v", name, err)
	}
	placement := []*scalar.Overload{builtins.Functions("crdb_internal_shard")[0]}
	if builtins.CanHashPartition(v.Type) {
		placement = append(placement, builtins.PartitionRemainder())
	}
	for _, f := range placement {
		s.Pin(f.Name+" "+name, fmt.Sprint(formats.Must(f.Eval(nil, []types.Datum{types.Int(997), v.Get(0)}))))
	}
	if row.Invertible(v.Type) {
		var b []byte
		for _, term := range row.Terms(v.Get(0)) {
			b = formats.Must(row.EncodeKey(b, v.Type, term, false))
		}
		s.Bytes("terms "+name, b)
	}
}
