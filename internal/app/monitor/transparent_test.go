//go:build unix

package monitor

import (
	"bufio"
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"pgregory.net/rapid"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/app/upstream"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis/faultspec"
)

var (
	conversationCount = flag.Int("conversations", soak.Size(0, 20_000), "count the differences in this many conversations, without shrinking them")
	firstConversation = flag.Int("first-conversation", 1, "the seed of the first of -conversations")
)

// route is a raw connection to a copy of the database, either direct or through a session.
type route struct {
	name    string
	connect func() (*pgconn.PgConn, error)
	conn    net.Conn
	reader  *bufio.Reader
	seen    []string // the messages of the current conversation
}

const endMarker = "end of the conversation"

// epilogue shows what a conversation has committed, and restores the session and the data.
var epilogue = request{messages: []pgproto3.FrontendMessage{
	&pgproto3.Sync{},
	&pgproto3.Query{String: "ROLLBACK"},
	&pgproto3.Query{String: "DISCARD ALL"},
	&pgproto3.Query{String: "SELECT array_agg(t ORDER BY t), nextval('ids'), setval('ids', 1) FROM t"},
	// DELETE would leave dead rows, which each copy of the database vacuums at another time.
	&pgproto3.Query{String: "TRUNCATE t; SELECT '" + endMarker + "'"},
}}

// restore does the work of the epilogue after a conversation that did not reach it.
const restore = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid();
	TRUNCATE t; SELECT setval('ids', 1)`

// play returns all messages that the server sends in a conversation.
func (r *route) play(c conversation) (seen []string, err error) {
	if r.conn == nil {
		opened, err := r.connect()
		if err == nil {
			err = opened.Exec(context.Background(), restore).Close()
		}
		if err != nil {
			return nil, err
		}
		r.conn, r.reader = opened.Conn(), bufio.NewReader(opened.Conn())
	}
	r.seen = nil
	err = r.conn.SetDeadline(time.Now().Add(time.Minute))
	answered := 0
	for i, request := range append(slices.Clone(c), epilogue) {
		var data []byte
		for _, m := range request.messages {
			data, _ = m.Encode(data) // they are all small
		}
		if err == nil {
			_, err = r.conn.Write(data)
		}
		for ; err == nil && request.waits && answered <= i; answered++ {
			err = r.readResponse()
		}
	}
	for err == nil && !slices.ContainsFunc(r.seen, func(m string) bool { return strings.HasSuffix(m, endMarker) }) {
		err = r.readResponse()
	}
	if err != nil {
		r.conn.Close()
		r.conn = nil
	}
	return r.seen, err
}

// readResponse reads up to ReadyForQuery. It keeps every byte, except for the process ID in a
// notification and the order of adjacent ParameterStatus messages.
func (r *route) readResponse() error {
	for {
		var header [5]byte
		if _, err := io.ReadFull(r.reader, header[:]); err != nil {
			return err
		}
		body := make([]byte, binary.BigEndian.Uint32(header[1:])-4)
		if _, err := io.ReadFull(r.reader, body); err != nil {
			return err
		}
		if header[0] == 'A' {
			body = body[4:]
		}
		r.seen = append(r.seen, fmt.Sprintf("%c %s", header[0], body))
		first := len(r.seen)
		for first > 0 && r.seen[first-1][0] == 'S' {
			first--
		}
		slices.Sort(r.seen[first:])
		if header[0] == 'Z' {
			return nil
		}
	}
}

// difference plays a conversation, and describes the first message that is not as wanted.
func (r *route) difference(c conversation, want []string) string {
	got, err := r.play(c)
	if err == nil && slices.Equal(got, want) {
		return ""
	}
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	return fmt.Sprintf("%s, from message %d on (error: %v):\n got %q\nwant %q", r.name, i, err, got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
}

// newTemplate returns a database with a schema, on a new server.
func newTemplate(t *testing.T, schema string) *upstream.Copy {
	server, err := upstream.Open(t.Context(), postgres.StartAny(t).ConnString()+" dbname=template1")
	check(t, err)
	t.Cleanup(func() { server.Close() })
	template, err := server.Copy()
	check(t, err)
	c, err := template.Connect(t.Context(), template.Database(), nil)
	check(t, err)
	check(t, c.Exec(t.Context(), schema).Close())
	check(t, c.Close(t.Context()))
	return template
}

// startRoutes returns a direct route, and routes through sessions whose faults never fire.
func startRoutes(t *testing.T) (direct *route, proxied []*route) {
	template := newTemplate(t, conversationSchema)
	// Under a hold, the proxy sends the statements of every batch one at a time.
	for _, fault := range []string{"", "cut before commit 1000000", `hold connections before "DELETE FROM never"`} {
		database, err := template.Clone()
		check(t, err)
		session, err := Start(Config{Copy: database})
		check(t, err)
		t.Cleanup(func() { session.Stop() })
		if fault != "" {
			spec, err := faultspec.Parse(fault)
			check(t, err)
			check(t, session.Inject(spec))
		}
		connect := func() (*pgconn.PgConn, error) { return pgconn.Connect(t.Context(), session.URL()) }
		proxied = append(proxied, &route{name: fmt.Sprintf("with the fault %q", fault), connect: connect})
	}
	connect := func() (*pgconn.PgConn, error) { return template.Connect(t.Context(), template.Database(), nil) }
	return &route{connect: connect}, proxied
}

// directedConversations has one conversation for each way in which a split query could differ.
var directedConversations = [][]string{
	{"BEGIN; INSERT INTO t VALUES (1); COMMIT; SELCT 1"},
	{"BEGIN", "INSERT INTO t VALUES (1); COMMIT; SELCT 1"},
	{"SELECT 'é'; SELECT FROM pg_database WHERE datname = 'd' AND missing"},
	{"INSERT INTO t VALUES (2); COMMIT; DELETE FROM t; BEGIN; ROLLBACK; SELECT 1; SAVEPOINT s"},
	{"INSERT INTO t VALUES (2)", "INSERT INTO t VALUES (2)", "UPDATE t SET datname = 'billing'"},
	{"LISTEN news", "SET LOCAL application_name = 'a'; NOTIFY news; COMMIT; BEGIN", "COMMIT", "NOTIFY news; COMMIT; UNLISTEN news"},
	{`SET standard_conforming_strings = off; SELECT '\'`, `SELECT 'a\'; DROP ROLE r; --'`},
	{"SELECT 1; SELECT current_query()", "SELECT 'a; SELECT 'b; DROP ROLE r'"},
}

// Until a fault fires, the client and the data see what they would see on a direct connection.
func TestTransparent(t *testing.T) {
	direct, proxied := startRoutes(t)
	if *conversationCount > 0 {
		countDifferences(t, direct, proxied)
		return
	}
	for _, queries := range directedConversations {
		var c conversation
		for _, sql := range queries {
			c = append(c, request{messages: []pgproto3.FrontendMessage{&pgproto3.Query{String: sql}}})
		}
		requireEqual(t, c, direct, proxied)
	}
	for _, messages := range [][]pgproto3.FrontendMessage{
		slices.Concat(execute("LISTEN news"), execute("NOTIFY news"), execute("COMMIT"), execute("SELECT 1"), []pgproto3.FrontendMessage{&pgproto3.Sync{}}),
		append(execute("DELETE FROM t"), &pgproto3.Query{String: "SELECT 1"}, &pgproto3.Query{String: "SELECT 1; SELECT 2"}),
		append(execute("INSERT INTO t VALUES (1)"), &pgproto3.Query{String: "SELECT 1; SELECT 2"}),
		append(execute("DELETE FROM t"), &pgproto3.Query{String: "SELECT 1"}, &pgproto3.Query{String: "SELECT 'open; DROP DATABASE d"}),
		slices.Concat(execute("BEGIN"), execute("DELETE FROM t"), []pgproto3.FrontendMessage{&pgproto3.Query{String: "SELECT 'open; DROP DATABASE d"}}),
	} {
		requireEqual(t, conversation{{messages: messages}}, direct, proxied)
	}
	// A query stays whole while no fault is near, even if nothing in its text asks for that.
	indirect := &pgproto3.Query{String: "SELECT 1; DO $$BEGIN RAISE NOTICE '%', current_query(); END$$"}
	requireEqual(t, conversation{{messages: []pgproto3.FrontendMessage{indirect}}}, direct, proxied[:2])
	soak.QuickChecks(t, 30)
	rapid.Check(t, func(t *rapid.T) { requireEqual(t, conversations.Draw(t, "conversation"), direct, proxied) })
}

// The routes can be compared only if earlier conversations leave no trace. The order in which the
// deferred constraint and the trigger fire depends on whether an updated row fits on its page.
func TestConversationsAreIndependent(t *testing.T) {
	template := newTemplate(t, conversationSchema)
	direct := &route{name: "direct", connect: func() (*pgconn.PgConn, error) { return template.Connect(t.Context(), template.Database(), nil) }}
	const sql = "INSERT INTO t VALUES (2), (2); UPDATE t SET datname = repeat('x', 1500)"
	update := conversation{{messages: []pgproto3.FrontendMessage{&pgproto3.Query{String: sql}}}}
	want, err := direct.play(update)
	check(t, err)
	for range 10 {
		if difference := direct.difference(update, want); difference != "" {
			t.Fatal(difference)
		}
	}
}

func execute(sql string) []pgproto3.FrontendMessage {
	return []pgproto3.FrontendMessage{&pgproto3.Parse{Query: sql}, &pgproto3.Bind{}, &pgproto3.Execute{}}
}

func requireEqual(t rapid.TB, c conversation, direct *route, proxied []*route) {
	want, err := direct.play(c)
	if err != nil {
		t.Fatalf("direct: %v after %q", err, want)
	}
	for _, r := range proxied {
		if difference := r.difference(c, want); difference != "" {
			t.Errorf("%#v\n%s", c, difference)
		}
	}
}

func countDifferences(t *testing.T, direct *route, proxied []*route) {
	const maxShown = 12
	differing, messages, byRoute := 0, 0, map[string]int{}
	for i := range *conversationCount {
		c := conversations.Example(*firstConversation + i)
		want, err := direct.play(c)
		if err != nil {
			t.Fatalf("conversation %d:%#v\ndirect: %v after %q", *firstConversation+i, c, err, want)
		}
		messages += len(want)
		last := ""
		for _, r := range proxied {
			if difference := r.difference(c, want); difference != "" {
				byRoute[r.name]++
				last = difference
			}
		}
		if last == "" {
			continue
		}
		differing++
		if differing <= maxShown {
			t.Errorf("conversation %d:%#v\n%s", *firstConversation+i, c, last)
		}
	}
	t.Logf("%d of %d conversations with %d messages differ: %v", differing, *conversationCount, messages, byRoute)
}
