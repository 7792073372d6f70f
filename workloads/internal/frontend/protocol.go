package frontend

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/wire"
)

// protocol checks the answers to unusual, invalid and damaged messages.
func (t *trial) protocol() {
	t.repeat(8, t.startup)
	t.repeat(12, t.invalidRequest)
	c := t.connect("root", t.database)
	t.repeat(20, func() {
		if !c.open {
			c = t.connect("root", t.database)
		}
		t.damagedRequest(c)
	})
}

const (
	version30      = pgproto3.ProtocolVersion30
	sslRequestCode = 80877103
	gssRequestCode = 80877104
)

func (t *trial) startup() {
	c := t.dial()
	defer c.close()
	if t.chance(30) {
		c.send("-- request for encryption", binary.BigEndian.AppendUint32([]byte{0, 0, 0, 8}, pick(t.Rand, []uint32{sslRequestCode, gssRequestCode})))
		var answer [1]byte
		if !t.over() {
			_, t.fault = io.ReadFull(c, answer[:])
		}
		t.check(answer[0] == 'N', "the answer is %q", answer)
	}
	s := pick(t.Rand, []struct {
		version    uint32
		parameters []string
		// code is the error, or else name is the value of application_name.
		code, name string
		negotiated bool
	}{
		{version: version30 + 1 + t.Uint32N(9999), negotiated: true},
		{version: version30, parameters: []string{"_pq_.unknown", "on"}, negotiated: true},
		{version: version30, parameters: []string{"Application_Name", "a", "replication", "off"}, name: "a"},
		{version: version30, parameters: []string{"options", t.oneOf("-c application_name", "-capplication_name", " --application-name") + `=a\ b -c x.y=1`}, name: "a b"},
		{version: version30, parameters: []string{"options", t.oneOf("-x", "-c application_name")}, code: "42601"},
		{version: version30, parameters: []string{"replication", "database"}, code: "0A000"},
		{version: version30, parameters: []string{"database", "missing"}, code: "3D000"},
		{version: version30, parameters: []string{"user", t.oneOf("", "missing")}, code: "28000"},
		{version: version30, parameters: []string{"timezone", "Mars/Base"}, code: "22023"},
		{version: version30, parameters: []string{"name without a value"}, code: "08P01"},
		{version: pick(t.Rand, []uint32{2 << 16, 4 << 16}), code: "0A000"},
	})
	r := c.login(s.version, append([]string{"user", "root", "database", sqlname.Stored(t.database)}, s.parameters...)...)
	t.check(r.Code == s.code && r.Fatal == (s.code != "") && r.Negotiated == s.negotiated, "got %+v, want %+v", r, s)
	if s.code == "" {
		c.rows("RESET application_name; SHOW application_name", s.name)
	}
}

// invalidRequest sends a request that must fail with a certain code and abort the transaction.
func (t *trial) invalidRequest() {
	type messages = []pgproto3.FrontendMessage
	parse, one := &pgproto3.Parse{Query: "SELECT $1::TEXT"}, [][]byte{[]byte("1")}
	request := pick(t.Rand, []struct {
		code string
		messages
	}{
		{"08P01", messages{parse, &pgproto3.Bind{}}},
		{"08P01", messages{parse, &pgproto3.Bind{Parameters: one, ParameterFormatCodes: []int16{0, 0}}}},
		{"08P01", messages{parse, &pgproto3.Bind{Parameters: one, ResultFormatCodes: []int16{0, 0}}}},
		{"22023", messages{parse, &pgproto3.Bind{Parameters: one, ParameterFormatCodes: []int16{2}}}},
		{"22021", messages{parse, &pgproto3.Bind{Parameters: [][]byte{[]byte(t.oneOf("\xff", "a\x00"))}, ParameterFormatCodes: []int16{int16(t.IntN(2))}}}},
		{"22021", messages{&pgproto3.Parse{Query: "SELECT '\xc3'"}}},
		{"42601", messages{&pgproto3.Parse{Query: "SELECT 1; SELECT 2"}}},
		{"42P05", messages{&pgproto3.Close{ObjectType: 'S', Name: "s"}, &pgproto3.Parse{Name: "s"}, &pgproto3.Parse{Name: "s"}}},
		{"42P03", messages{parse, &pgproto3.Bind{DestinationPortal: "p", Parameters: one}, &pgproto3.Bind{DestinationPortal: "p", Parameters: one}}},
		{"26000", messages{&pgproto3.Bind{PreparedStatement: "missing"}}},
		{"26000", messages{&pgproto3.Describe{ObjectType: 'S', Name: "missing"}}},
		{"34000", messages{&pgproto3.Describe{ObjectType: 'P', Name: "missing"}}},
		{"08P01", messages{&pgproto3.Describe{ObjectType: 'X'}}},
		{"08P01", messages{&pgproto3.Flush{}, &pgproto3.Close{ObjectType: 'X'}}},
	})
	c := t.root
	c.exec("BEGIN")
	// The server must skip the messages between the error and Sync.
	r := c.sync(fmt.Sprintf("-- %q", wire.Encode(request.messages...)), append(request.messages, &pgproto3.Parse{Query: "ROLLBACK"}, &pgproto3.Bind{}, &pgproto3.Execute{})...)
	t.check(r.Code == request.code && c.Status == 'E', "got %s %s and status %c, want %s", r.Code, r.Message, c.Status, request.code)
	c.exec("ROLLBACK")
}

// damagedRequest damages one message of a request. The server must either end the connection with an
// error, or answer the next query.
func (t *trial) damagedRequest(c *conn) {
	frames := [][]byte{
		wire.Encode(&pgproto3.Parse{Query: "SELECT $1, $2", ParameterOIDs: []uint32{20, pick(t.Rand, []uint32{0, 18, 25, 705, 1560})}}),
		wire.Encode(&pgproto3.Bind{Parameters: [][]byte{[]byte("12"), []byte("1")}, ParameterFormatCodes: []int16{0, 0}, ResultFormatCodes: []int16{1}}),
		wire.Encode(&pgproto3.Describe{ObjectType: 'P'}), wire.Encode(&pgproto3.Execute{MaxRows: 1}), wire.Encode(&pgproto3.Close{ObjectType: 'S'}),
	}
	i := t.IntN(len(frames))
	switch m := frames[i]; t.IntN(6) {
	case 0:
		m[0] = "QPBDECFdcf?"[t.IntN(11)]
	case 1:
		binary.BigEndian.PutUint32(m[1:], pick(t.Rand, []uint32{0, 3, 1 << 30, 1 << 31}))
	case 2:
		frames[i] = m[:5+t.IntN(len(m)-5)]
		binary.BigEndian.PutUint32(m[1:], uint32(len(frames[i])-1))
	default:
		m[5+t.IntN(len(m)-5)] = byte(t.UintN(256))
	}
	data := append(slices.Concat(frames...), wire.Encode(&pgproto3.Sync{}, &pgproto3.Query{String: "SELECT 'usable'"})...)
	c.send(fmt.Sprintf("-- %q", data), data)
	for range 3 { // the damaged message may be a query of its own
		if r := c.receive(); r.Fatal || r.Value() == "usable" {
			return
		}
	}
	t.check(false, "the query after the damaged request got no answer")
}
