package integration

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/pgwire"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// wire is a client's end: pgproto3 reads and writes it like a socket.
type wire struct {
	t    env.Task
	s    *rpc.Stream
	rest []byte
}

func (w *wire) Read(p []byte) (int, error) {
	for len(w.rest) == 0 {
		m, err := w.s.Recv(w.t)
		if err != nil {
			return 0, io.EOF
		}
		w.rest = m.(*pgwire.Bytes).Data
	}
	n := copy(p, w.rest)
	w.rest = w.rest[n:]
	return n, nil
}

func (w *wire) Write(p []byte) (int, error) {
	return len(p), w.s.Send(w.t, &pgwire.Bytes{Data: append([]byte(nil), p...)})
}

// TestDialogues has clients speak PostgreSQL's protocol with a gateway, message by message.
//
//	connect [name=value...]     startup; prints up to ReadyForQuery
//	send                        one message a line, then reads up to ReadyForQuery, or as many messages as "read=N" says
//	raw                         bytes as a Go string
func TestDialogues(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		w := sqltest.New(t, 3)
		var session *cluster.Session
		w.Cluster.Clients()[0].Run(func(_ env.Task, s *cluster.Session) { session = s })
		do := func(fn func(env.Task, *cluster.Session) error) {
			for session == nil {
				w.Sim.Step()
			}
			var err error
			task := session.Env().Go("test", func(t env.Task) { err = fn(t, session) })
			for !task.Done() && w.Sim.Step() {
			}
			for _, f := range w.Sim.Findings() {
				t.Fatalf("%s\n%s", f.String(), f.Stack)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		var c *wire
		var f *pgproto3.Frontend
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			do(func(task env.Task, session *cluster.Session) error {
				open := func(first []byte) error {
					s, err := session.Postgres("n1", first)
					c = &wire{t: task, s: s}
					f = pgproto3.NewFrontend(c, c)
					return err
				}
				switch d.Cmd {
				case "connect":
					m := &pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "root"}}
					for _, a := range d.CmdArgs {
						if a.Key == "verbose" {
							continue
						}
						m.Parameters[a.Key] = strings.Join(a.Vals, ",")
					}
					b, err := m.Encode(nil)
					if err == nil {
						err = open(b)
					}
					if err != nil {
						return err
					}
				case "raw":
					text, err := strconv.Unquote(strings.TrimSpace(d.Input))
					if err == nil {
						err = open([]byte(text))
					}
					if err != nil {
						return err
					}
				case "send":
					c.t = task
					for _, line := range strings.Split(d.Input, "\n") {
						f.Send(message(t, line))
					}
					if err := f.Flush(); err != nil {
						return err
					}
				}
				if d.HasArg("ssl") { // the answer to a request for encryption is one byte
					var b [1]byte
					c.t = task
					if _, err := c.Read(b[:]); err != nil {
						return err
					}
					fmt.Fprintf(&out, "%c\n", b[0])
				}
				most := 1 << 30
				d.MaybeScanArgs(t, "read", &most)
				for range most {
					m, err := f.Receive()
					if err != nil {
						fmt.Fprintf(&out, "%v\n", err)
						return nil
					}
					if d.Cmd == "connect" && !d.HasArg("verbose") {
						switch m.(type) {
						case *pgproto3.ParameterStatus, *pgproto3.BackendKeyData:
							continue
						}
					}
					fmt.Fprintln(&out, show(t, m))
					if _, ready := m.(*pgproto3.ReadyForQuery); ready {
						break
					}
				}
				return nil
			})
			return out.String()
		})
	})
}

// show prints a message without the fields that are empty.
func show(t *testing.T, m pgproto3.BackendMessage) string {
	if d, ok := m.(*pgproto3.RowDescription); ok {
		for i := range d.Fields {
			d.Fields[i].TableOID = min(d.Fields[i].TableOID, 1) // the servers assign different OIDs
		}
	}
	b, err := json.Marshal(m)
	fields := map[string]any{}
	if err == nil {
		err = json.Unmarshal(b, &fields)
	}
	if err != nil {
		t.Fatal(err)
	}
	for k, v := range fields {
		if v == nil || v == "" || v == 0.0 {
			delete(fields, k)
		}
	}
	delete(fields, "SeverityUnlocalized")
	delete(fields, "Type")
	b, err = json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", m), "*pgproto3.") + " " + string(b)
}

// message reads "query SELECT 1", "parse NAME SQL", "parseas OID NAME SQL", "bind PORTAL STATEMENT VALUE...", "describe S|P NAME", "execute PORTAL [ROWS]", "close S|P NAME",
// "sync", "flush", "copydata TEXT", "copydone", "copyfail TEXT"; "-" is an empty name.
func message(t *testing.T, line string) pgproto3.FrontendMessage {
	word, rest, _ := strings.Cut(line, " ")
	name := func() string {
		w, r, _ := strings.Cut(rest, " ")
		rest = r
		if w == "-" {
			return ""
		}
		return w
	}
	switch word {
	case "query":
		return &pgproto3.Query{String: rest}
	case "parselong": // with a comment that is longer than what is remembered by its text
		return &pgproto3.Parse{Name: name(), Query: rest + " /* " + strings.Repeat("long ", 1000) + "*/"}
	case "parseas": // with the type of the first parameter, by its number
		oid, _ := strconv.Atoi(name())
		return &pgproto3.Parse{ParameterOIDs: []uint32{uint32(oid)}, Name: name(), Query: rest}
	case "parse":
		return &pgproto3.Parse{Name: name(), Query: rest}
	case "bind", "bindbinary", "bindinvalid":
		m := &pgproto3.Bind{DestinationPortal: name(), PreparedStatement: name()}
		for _, v := range strings.Fields(rest) {
			if v == "null" {
				m.Parameters = append(m.Parameters, nil)
			} else {
				if text, err := strconv.Unquote(v); err == nil {
					v = text
				}
				m.Parameters = append(m.Parameters, []byte(v))
			}
		}
		if word == "bindinvalid" {
			m.ResultFormatCodes = []int16{2}
		}
		if word == "bindbinary" {
			m.ResultFormatCodes = []int16{1}
		}
		return m
	case "describe":
		return &pgproto3.Describe{ObjectType: name()[0], Name: name()}
	case "execute":
		m := &pgproto3.Execute{Portal: name()}
		if rest != "" {
			n, _ := strconv.Atoi(rest)
			m.MaxRows = uint32(n)
		}
		return m
	case "close":
		return &pgproto3.Close{ObjectType: name()[0], Name: name()}
	case "sync":
		return &pgproto3.Sync{}
	case "flush":
		return &pgproto3.Flush{}
	case "copydata":
		text, err := strconv.Unquote(rest)
		if err != nil {
			t.Fatal(err)
		}
		return &pgproto3.CopyData{Data: []byte(text)}
	case "copydone":
		return &pgproto3.CopyDone{}
	case "copyfail":
		return &pgproto3.CopyFail{Message: rest}
	}
	t.Fatalf("unknown message %q", line)
	return nil
}

// TestDialoguesOnPostgres sends the recorded dialogue to PostgreSQL and compares the types of the
// messages, error codes, command tags and transaction statuses.
func TestDialoguesOnPostgres(t *testing.T) {
	soak.Slow(t)
	c, err := net.Dial("unix", filepath.Join(postgres.Start(t).Dir(), ".s.PGSQL.5432"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	f := pgproto3.NewFrontend(c, c)
	datadriven.RunTest(t, "testdata/protocol", func(t *testing.T, d *datadriven.TestData) string {
		switch d.Cmd {
		case "raw":
			return d.Expected
		case "connect":
			f.Send(&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "root", "database": "postgres"}})
		default:
			for line := range strings.SplitSeq(d.Input, "\n") {
				f.Send(message(t, strings.NewReplacer(" INT,", " INT8,", " INT)", " INT8)", " INT ", " INT8 ", " INT[", " INT8[").Replace(line)))
			}
		}
		if err := f.Flush(); err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		most := 1 << 30
		d.MaybeScanArgs(t, "read", &most)
		for ready := false; !ready && most > 0; most-- {
			m, err := f.Receive()
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprintln(&got, show(t, m))
			_, ready = m.(*pgproto3.ReadyForQuery)
		}
		if differs := outline(got.String()) != outline(d.Expected); differs != d.HasArg("differs-from-postgres") {
			t.Errorf("%s: PostgreSQL answers\n%s\nrecorded:\n%s", d.Pos, outline(got.String()), outline(d.Expected))
		}
		return d.Expected
	})
}

var outlineParts = regexp.MustCompile(`(?m)^\w+|"(Code|CommandTag|TxStatus)":"[^"]*"|"Table\w+":\d+`)

// outline reduces printed messages to the parts that do not depend on the dialect.
func outline(messages string) string {
	var out []string
	for line := range strings.Lines(messages) {
		if !strings.HasPrefix(line, "ParameterStatus") && !strings.HasPrefix(line, "NoticeResponse") {
			out = append(out, outlineParts.FindAllString(line, -1)...)
		}
	}
	return strings.Join(out, " ")
}
