package types_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"strings"
	"testing"

	"simulacrum/db/codec"
	"simulacrum/db/internal/fuzztest"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"

	"github.com/jackc/pgx/v5"
)

// What PostgreSQL accepts as text it sends in the binary format that we write, and that we read back.
func TestBinaryLikePostgres(t *testing.T) {
	soak.Slow(t)
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	n := 0
	for _, in := range inputs {
		typ := typeOf(t, in.typ)
		for _, s := range in.text {
			d, err := types.Cast(types.String(s), types.StringType, typ, nil, types.Explicit)
			if err != nil || len(s) > 200 || strings.Contains(s, "e99") {
				continue
			}
			r := conn.PgConn().ExecParams(ctx, "SELECT '"+quote(s)+"'::"+in.typ, nil, nil, nil, []int16{1}).Read()
			if r.Err != nil {
				continue
			}
			n++
			want := r.Rows[0][0]
			if got := types.AppendBinary(nil, d, typ); !bytes.Equal(got, want) {
				t.Errorf("%s %q: % x, PostgreSQL % x", in.typ, s, got, want)
			}
			back, err := types.ParseBinary(want, typ)
			if err != nil || types.Compare(back, d) != 0 {
				t.Errorf("%s %q reads as %v, %v", in.typ, s, back, err)
			}
		}
	}
	t.Logf("%d values compared", n)
}

// decoded are the types whose decoders are tried with anything.
var decoded = []*types.Type{types.DecimalType, types.INetType, types.JSONType, types.VarBitType, types.ArrayOf(types.IntType), types.IntervalType, types.TupleOf([]*types.Type{types.IntType, types.StringType}, nil),
	types.TimestampTZType, types.ArrayOf(types.DecimalType), types.StringType, types.DateType, types.TimeTZType, types.UUIDType, types.BoolType, types.FloatType, types.BytesType, types.TimestampType, types.TimeType}

// decode reads data in both formats and as stored. What is accepted must survive being written and read again.
func decode(t interface{ Errorf(string, ...any) }, typ *types.Type, data []byte) {
	if d, err := types.ParseBinary(data, typ); err == nil {
		if back, err := types.ParseBinary(types.AppendBinary(nil, d, typ), typ); err != nil || types.Compare(back, d) != 0 {
			t.Errorf("%s % x: %v becomes %v, %v", typ, data, d, back, err)
		}
	}
	if d, err := types.ParseText(string(data), typ, nil); err == nil {
		if back, err := types.ParseText(types.FormatText(d, typ, nil), typ, nil); err != nil || types.Compare(back, d) != 0 {
			t.Errorf("%s %q: %s becomes %s, %v", typ, data, types.FormatText(d, typ, nil), types.FormatText(back, typ, nil), err)
		}
	}
	r := codec.NewReader(data)
	if d := types.ReadDatum(r, typ); r.Err() == nil {
		r = codec.NewReader(types.AppendDatum(nil, d))
		if back := types.ReadDatum(r, typ); r.Err() != nil || types.Compare(back, d) != 0 {
			t.Errorf("%s % x as stored: %v becomes %v, %v", typ, data, d, back, r.Err())
		}
	}
}

func FuzzDecoders(f *testing.F) {
	for i, t := range decoded {
		f.Add(byte(i), []byte("2020-01-02 03:04:05"))
		f.Add(byte(i), []byte{0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0xff})
		f.Add(byte(i), []byte(t.String()))
	}
	f.Fuzz(func(t *testing.T, which byte, data []byte) { decode(t, decoded[int(which)%len(decoded)], data) })
}

// The same with texts that are nearly right.
func TestDecodersWithDamage(t *testing.T) {
	soak.Slow(t)
	rng := rand.New(rand.NewPCG(3, 4))
	for range 30000 {
		in := inputs[rng.IntN(len(inputs))]
		typ := typeOf(t, in.typ)
		data := []byte(in.text[rng.IntN(len(in.text))])
		if d, err := types.ParseText(string(data), typ, nil); err == nil && len(data) < 100 {
			switch rng.IntN(3) {
			case 0:
				data = types.AppendBinary(nil, d, typ)
			case 1:
				data = types.AppendDatum(nil, d)
			}
		}
		for range rng.IntN(4) {
			if len(data) > 0 {
				data[rng.IntN(len(data))] = "0123456789-:. ,{}\"abT+/\x00\x01\xff"[rng.IntN(26)]
			}
		}
		decode(t, typ, data)
		if t.Failed() {
			return
		}
	}
}

// FuzzReadDatum covers the values and types in messages between nodes.
func FuzzReadDatum(f *testing.F) {
	json, err := types.ParseText(`{"a": [1.5, "b", null]}`, types.JSONType, nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(types.AppendDatum(nil, &types.Tuple{Items: []types.Datum{json, types.NewArray(types.IntType, []types.Datum{types.Int(1)})}}))
	f.Add(types.AppendType(nil, types.TupleOf(decoded, nil)))
	f.Add(bytes.Repeat([]byte{byte(types.TupleFamily), 0x80, 8}, 3000)) // each level announces 1,024 items
	f.Fuzz(fuzztest.Target(func(_ *testing.T, b []byte) {
		types.ReadDatum(codec.NewReader(b), nil)
		types.ReadType(codec.NewReader(b))
	}))
}
