package sessions

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// request is what a client sends before it waits for ReadyForQuery.
type request struct {
	messages []pgproto3.FrontendMessage
	text     []string // for reports
	cancel   bool     // a cancel request follows
}

func (r *request) add(text string, messages ...pgproto3.FrontendMessage) {
	r.text, r.messages = append(r.text, text), append(r.messages, messages...)
}

// request draws the next request and leaves its expected response in the model.
func (g *generator) request(m *model) *request {
	m.want, m.onError, m.commits, m.failed, m.batch = nil, nil, nil, false, false
	r := &request{}
	switch n := g.IntN(200); {
	case n == 0 && m.status != 'E':
		r.add("query SELECT pg_sleep(5), then a cancel request", &pgproto3.Query{String: "SELECT pg_sleep(5)"})
		r.cancel, m.queried = true, true
		m.fail("57014")
	case n < 110:
		g.simple(m, r)
	default:
		for range 1 + g.IntN(3) {
			if g.IntN(4) == 0 {
				g.namedPortal(m, r)
			} else {
				g.extended(m, r)
			}
		}
		r.add("sync", &pgproto3.Sync{})
	}
	m.sync()
	return r
}

// simple adds a query string.
func (g *generator) simple(m *model, r *request) {
	n := max(g.IntN(7)-2, 1)
	m.batch = n > 1
	var texts []string
	var data []pgproto3.FrontendMessage
	for range n {
		s := g.statement()
		if s.arg != 0 {
			s.sql = strings.ReplaceAll(s.sql, "$1", fmt.Sprint(s.arg))
		}
		texts, data = append(texts, s.sql), append(data, s.data...)
		m.run(s, false, 0)
	}
	sql := strings.Join(texts, "; ")
	r.add("query "+sql, &pgproto3.Query{String: sql})
	r.messages = append(r.messages, data...)
}

// extended adds a statement that runs through the unnamed portal.
func (g *generator) extended(m *model, r *request) {
	s, limit := g.statement(), 0
	if s.hasRows && g.IntN(3) == 0 {
		limit = 1 + g.IntN(3)
	}
	bind := &pgproto3.Bind{}
	if s.arg != 0 {
		bind.Parameters = [][]byte{fmt.Append(nil, s.arg)}
		if g.IntN(2) == 0 {
			bind.Parameters, bind.ParameterFormatCodes = [][]byte{binary.BigEndian.AppendUint64(nil, uint64(s.arg))}, []int16{pgproto3.BinaryFormat}
		}
	}
	r.add(fmt.Sprintf("execute %s -- $1 = %d, limit %d", s.sql, s.arg, limit),
		&pgproto3.Parse{Query: s.sql}, bind, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{MaxRows: uint32(limit)})
	if limit > 0 {
		r.messages = append(r.messages, &pgproto3.Execute{})
	}
	r.messages = append(r.messages, s.data...)
	m.run(s, true, limit)
}

// namedPortal adds a message that binds, executes or closes the portal "p".
func (g *generator) namedPortal(m *model, r *request) {
	action, limit := g.pick("bind", "bind", "execute", "execute", "execute", "close"), 1+g.IntN(3)
	switch action {
	case "bind":
		r.add("bind p", &pgproto3.Parse{Query: selectKeys(g.owner, "")}, &pgproto3.Describe{ObjectType: 'S'}, &pgproto3.Bind{DestinationPortal: "p"})
	case "execute":
		r.add(fmt.Sprint("execute p, limit ", limit), &pgproto3.Execute{Portal: "p", MaxRows: uint32(limit)})
	default:
		r.add("close p", &pgproto3.Close{ObjectType: 'P', Name: "p"})
	}
	switch p := m.cursors["p"]; {
	case m.failed:
	case action == "close":
		delete(m.cursors, "p")
	case action == "execute" && p == nil:
		m.fail("34000")
	case m.status == 'E':
		m.fail("25P02")
	case action == "bind":
		m.queried = true
		if code := m.open("p", cursor{}); code != "" {
			m.fail(code)
		} else {
			m.expect(m.statusAfterError(), "columns", "bound")
		}
	default:
		rows, last := p.Scan(1, limit), "suspended"
		if len(rows) < limit {
			last = fmt.Sprint("tag SELECT ", len(rows))
		}
		m.expect(m.statusAfterError(), append(rows, last)...)
	}
}
