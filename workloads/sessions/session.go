package sessions

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/wire"
	"simulacrum/workloads/driver"
)

// Server is a server of the PostgreSQL protocol as a client sees it.
type Server interface {
	// Dial opens a connection.
	Dial() (io.ReadWriteCloser, error)
	// Sleep waits in the server's time.
	Sleep(time.Duration)
}

// Options describe one session.
type Options struct {
	Database string
	// Owner identifies the session's rows. It must be unique in the database.
	Owner    int64
	Requests int
	// Faults allows transient errors and lost connections.
	Faults bool
	// Before is called before each request, if it is not nil. The session ends when it returns false.
	Before func() bool
}

// Session is one generated session. Its fields are valid at any time, even if its task is killed.
type Session struct {
	Options
	// Checked counts the requests whose whole response was as predicted.
	Checked int
	// Mismatch describes the first response that contradicts the model, with the requests that led to it.
	Mismatch string
	// Fault is the error that ended the session early, if any.
	Fault error

	possible [][]int // key sets that the session may leave behind
	log      []string
}

// receive reads up to ReadyForQuery and returns a line for each message that the model predicts, and
// the text of the error response, if any. What a failing statement sends before its error depends
// on when the server notices the error, so it is left out.
func (c *Conn) receive() (lines []string, detail string, err error) {
	complete, parameters := 0, false
	visit := func(m pgproto3.BackendMessage) error {
		switch m := m.(type) {
		case *pgproto3.ParameterDescription: // only the named portal's statement is described
			parameters = true
		case *pgproto3.BindComplete:
			if parameters {
				lines, complete, parameters = append(lines, "bound"), len(lines)+1, false
			}
		case *pgproto3.RowDescription:
			lines = append(lines, "columns")
		case *pgproto3.NoData:
			lines = append(lines, "no data")
		case *pgproto3.DataRow:
			lines = append(lines, "row "+string(slices.Concat(m.Values...)))
		case *pgproto3.CopyData:
			lines = append(lines, "row "+strings.TrimSuffix(string(m.Data), "\n"))
		case *pgproto3.NoticeResponse:
			if m.Severity == "WARNING" {
				lines = append(lines, "warning "+m.Code)
			}
		case *pgproto3.PortalSuspended:
			lines, complete = append(lines, "suspended"), len(lines)+1
		case *pgproto3.CommandComplete:
			lines, complete = append(lines, "tag "+string(m.CommandTag)), len(lines)+1
		case *pgproto3.ErrorResponse:
			lines, detail = append(lines[:complete], "error "+m.Code), m.Code+": "+m.Message
			complete = len(lines)
		}
		return nil
	}
	r, err := c.wire.Receive(visit)
	if r.Fatal { // the server must close the connection
		_, err = c.wire.Receive(visit)
	}
	if err != nil {
		return lines[:complete], detail, err
	}
	return append(lines, fmt.Sprintf("ready %c %s", c.wire.Status, c.wire.Parameters["application_name"])), detail, nil
}

// cancel sends a cancel request once the statement has had time to start.
func (c *Conn) cancel(server Server) error {
	server.Sleep(200 * time.Millisecond)
	conn, err := server.Dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	return wire.NewConn(conn).Send(&c.wire.Cancel)
}

// Exec runs a query string in a new connection and returns the first column of its rows.
func Exec(server Server, database, sql string) (rows []string, err error) {
	c, err := Connect(server, database)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Query(sql)
}

// Run runs the session. The requests depend only on r and the options.
func (s *Session) Run(server Server, r *rand.Rand) {
	s.possible = [][]int{nil}
	c, err := Connect(server, s.Database)
	if s.Fault = err; err != nil {
		return
	}
	defer c.Close()
	g, m := newGenerator(r, s.Owner), &model{status: 'I', cursors: map[string]*cursor{}}
	for s.Checked < s.Requests && (s.Before == nil || s.Before()) {
		if !s.exchange(server, c, m, g.request(m)) {
			return
		}
		s.Checked++
	}
	if r.IntN(2) == 0 {
		_ = c.wire.Send(&pgproto3.Terminate{}) // the connection is closed anyway
	}
}

// exchange sends a request and reports whether its response was as predicted.
func (s *Session) exchange(server Server, c *Conn, m *model, r *request) bool {
	s.log = append(s.log, r.text...)
	for _, commit := range m.commits {
		s.possible = append(s.possible, commit.keys)
	}
	err := c.wire.Send(r.messages...)
	if err == nil && r.cancel {
		err = c.cancel(server)
	}
	var got []string
	var detail string
	if err == nil {
		got, detail, err = c.receive()
	}
	if r.cancel { // PostgreSQL signals a session twice, and the second signal must find it idle
		server.Sleep(200 * time.Millisecond)
	}
	same, acknowledged := 0, 0
	for same < min(len(got), len(m.want)) && got[same] == m.want[same] {
		same++
	}
	for acknowledged < len(m.commits) && m.commits[acknowledged].ack < same {
		acknowledged++
	}
	s.possible = s.possible[acknowledged:]
	if same == len(m.want) {
		return true
	}
	code, isError := "", false
	if same < len(got) {
		code, isError = strings.CutPrefix(got[same], "error ")
	}
	switch {
	case !s.Faults:
	case same == len(got), r.cancel && code != "XX000": // the connection or the cancel request was lost
		s.Fault = fmt.Errorf("no response: %v", err)
		return false
	case isError && wire.Transient(code) && (err != nil || got[len(got)-1][len("ready ")] == m.onError[same]):
		s.Fault = &driver.SQLError{Code: code, Err: errors.New(detail)}
		if code == "40001" {
			s.possible = s.possible[:1] // a serialization failure commits nothing
		}
		return false
	}
	s.Mismatch = fmt.Sprintf("session %d: got %q, want %q (%s, connection error: %v), after\n  %s", s.Owner, got, m.want, detail, err, strings.Join(s.log, "\n  "))
	return false
}

// Verify reads the rows of all sessions, and describes each session whose rows are not those of a commit
// that it may have made last.
func Verify(server Server, database string, all []*Session) (wrong []string, err error) {
	rows, err := Exec(server, database, "SELECT owner::TEXT || ' ' || k::TEXT FROM session_rows ORDER BY owner, k")
	if err != nil {
		return nil, err
	}
	keys := map[string][]int{}
	for _, row := range rows {
		owner, text, _ := strings.Cut(row, " ")
		k, err := strconv.Atoi(text)
		if err != nil {
			return nil, err
		}
		keys[owner] = append(keys[owner], k)
	}
	for _, s := range all {
		got := keys[fmt.Sprint(s.Owner)]
		if s.Mismatch == "" && !slices.ContainsFunc(s.possible, func(want []int) bool { return slices.Equal(got, want) }) {
			wrong = append(wrong, fmt.Sprintf("session %d left keys %v, want one of %v, after\n  %s", s.Owner, got, s.possible, strings.Join(s.log, "\n  ")))
		}
	}
	return wrong, nil
}
