package pgwire

import (
	"bytes"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/internal/fuzztest"
	"simulacrum/db/sql/internal/copydata"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// FuzzMessage covers the bodies of a client's messages. Kind 0 stands for the startup packet.
func FuzzMessage(f *testing.F) {
	f.Add(byte(0), []byte("user\x00ann\x00options\x00-c a=b\\ c --d=e\x00\x00"))
	for _, m := range []pgproto3.FrontendMessage{
		&pgproto3.SASLInitialResponse{AuthMechanism: "SCRAM-SHA-256", Data: []byte("n,,n=,r=a")},
		&pgproto3.Query{String: "SELECT 1"}, &pgproto3.Parse{Name: "s", Query: "SELECT $1", ParameterOIDs: []uint32{20}},
		&pgproto3.Bind{ParameterFormatCodes: []int16{0, 1}, Parameters: [][]byte{{'1'}, nil}, ResultFormatCodes: []int16{1}},
		&pgproto3.Describe{ObjectType: 'S'}, &pgproto3.Execute{MaxRows: 1}, &pgproto3.Close{ObjectType: 'P'}, &pgproto3.Sync{},
		&pgproto3.FunctionCall{ArgFormatCodes: []uint16{1}, Arguments: [][]byte{{1}}}, &pgproto3.CopyData{}, &pgproto3.CopyFail{Message: "x"},
	} {
		b, _ := m.Encode(nil)
		f.Add(b[0], b[5:])
	}
	format := types.DefaultFormat()
	f.Fuzz(func(t *testing.T, kind byte, input []byte) {
		fuzztest.Bounded(t, input, func(body []byte) {
			switch m := newMessage(kind); {
			case kind == 'p':
				_, _, _ = parseInitialResponse(string(body))
			case m == nil:
				if params, err := startupParameters(string(body)); err == nil {
					if o, _ := options(params); o.User == "" {
						t.Fatalf("%q has no user, which would mean root", body)
					}
				}
			case m.Decode(body) == nil && kind == 'B':
				_, _ = decodeParameters(m.(*pgproto3.Bind), []*types.Type{types.IntType, types.StringType}, &format)
			}
		})
	})
}

// FuzzParameter covers both formats of every type that a client can declare. A value that is
// accepted must also be printable, since SELECT $1 returns it.
func FuzzParameter(f *testing.F) {
	var all []*types.Type
	format := types.DefaultFormat()
	samples := []string{"2020-01-02 03:04:05", `{"a": [1]}`, "'a':1 'b':2", "!a & (b | c)", "$.a[*] ? (@ > 1)", "10.0.0.1/8", "1:5:3", "[1,5)", "{[1,5)}",
		"((0,0),(1,1))", "(1,2)", "a=>b", "a.b", "{{1},{NULL}}", "{NULL}", "1"}
	for oid := range uint32(100_000) {
		typ := parameterType(oid, true)
		if typ == nil {
			continue
		}
		for _, text := range samples {
			if d, err := types.ParseText(text, typ, &format); err == nil {
				f.Add(uint16(len(all)), false, []byte(text))
				f.Add(uint16(len(all)), true, types.AppendBinary(nil, d, typ))
				break
			}
		}
		all = append(all, typ)
	}
	f.Fuzz(func(t *testing.T, which uint16, binary bool, input []byte) {
		typ, m := all[int(which)%len(all)], &pgproto3.Bind{}
		if t.Log(typ); binary {
			m.ParameterFormatCodes = []int16{pgproto3.BinaryFormat}
		}
		fuzztest.Bounded(t, input, func(b []byte) {
			m.Parameters = [][]byte{b}
			if args, err := decodeParameters(m, []*types.Type{typ}, &format); err == nil && args[0] != nil {
				types.AppendText(nil, args[0], typ, &format)
				types.AppendBinary(nil, args[0], typ)
			}
		})
	})
}

// FuzzCopyData covers the data of COPY FROM STDIN in each format.
func FuzzCopyData(f *testing.F) {
	const binaryRow = "PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\xff\xff\xff\xff"
	for _, seed := range []string{"1\ta\\x41\\n\n\\N\t\n\\.\n", "1,\"a\"\"\n\"\r\n", binaryRow + "\x00\x00\x00\x01a\xff\xff", binaryRow + "\x00\xff\xff\xff"} {
		f.Add([]byte(seed))
	}
	values, cols := types.DefaultFormat(), []*types.Type{types.IntType, types.StringType}
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		for _, name := range []string{"text", "csv", "binary"} {
			format, err := copydata.ParseOptions([]tree.Option{{Name: "format", Value: name}})
			if err != nil {
				t.Fatal(err)
			}
			for r := copydata.NewReaderSize(format, bytes.NewReader(b), cols, &values, 16); err == nil; {
				var row []types.Datum
				if row, err = r.Next(); err == nil && len(row) != len(cols) {
					t.Fatalf("%s: a row has %d values", name, len(row))
				}
			}
		}
	}))
}

// TestDeeplyNestedParameters checks that no recursive text format can overflow the stack.
func TestDeeplyNestedParameters(t *testing.T) {
	format := types.DefaultFormat()
	const json, jsonb, tsquery, jsonpath, textArray = 114, 3802, 3615, 4072, 1009
	for oid, patterns := range map[uint32][][2]string{
		json: {{"", "["}}, jsonb: {{"", "["}, {"", `{"a":`}}, textArray: {{"", "{"}},
		tsquery:  {{"", "("}, {"", "!"}, {"", "a&"}},
		jsonpath: {{"", "("}, {"", "-"}, {"", "!("}, {"", "$["}, {"", "1+"}, {"$", ".a"}, {"$", "?(@"}},
	} {
		for _, p := range patterns {
			typ := parameterType(oid, true)
			fuzztest.Bounded(t, []byte(p[0]+strings.Repeat(p[1], 100_000)+"1"), func(b []byte) {
				if d, err := types.ParseText(string(b), typ, &format); err == nil {
					types.AppendBinary(nil, d, typ)
				}
			})
		}
	}
}
