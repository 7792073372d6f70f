package pgproxy

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/sqlscan"
)

// query runs a simple query.
func (c *Conn) query(m message) {
	c.settle()
	var q pgproto3.Query
	if q.Decode(m.body()) != nil || c.parameters["client_encoding"] == "UTF8" && !utf8.ValidString(q.String) {
		c.passThrough(m) // the server reports the error
		return
	}
	if !c.ok() { // the server skips it, up to the next Sync
		return
	}
	delete(c.prepared, "")
	var all []*Statement
	var refusal error
	for _, scanned := range c.syntax.Split(q.String) {
		s, err := c.newStatement(scanned)
		all = append(all, s)
		refusal = cmp.Or(refusal, err)
	}
	if refusal != nil {
		c.refuse(q.String, all, refusal)
	}
	pauses := c.ok() && c.observer.Splits(all)
	// The server would run all statements, or a statement and its commit, with no pause for a fault.
	autocommits := c.status == statusIdle && all[0].Kind == sqlscan.Data
	switch {
	case !pauses || len(all) == 1 && !autocommits:
		c.runWhole(q.String, all, pauses)
	case c.canSplit(q.String, all):
		c.stepThrough(q.String, all)
	default:
		c.runWhole(q.String, all, false)
	}
}

// refuse fails a query. A syntax error comes first: after a stray quote, the refused text may be the
// content of a string.
func (c *Conn) refuse(text string, all []*Statement, refusal error) {
	if len(all) > 1 || all[0].Incomplete {
		if valid, response := c.checkSyntax(text); !valid {
			c.hidden(abortTransaction)
			c.relayResult(all[0], response)
		}
	}
	c.fail(refusal, abortTransaction)
}

// runWhole sends a query as one message, and follows its statements by their results. With
// commitFirst, it announces the implicit commit of the only statement before it sends that.
func (c *Conn) runWhole(text string, all []*Statement, commitFirst bool) {
	c.sent = editedText{text: text}
	for _, s := range all {
		c.sent.addEdits(s)
	}
	sent := false
	for i := 0; i < len(all) && c.ok(); i++ {
		s := all[i]
		c.start(s)
		if commitFirst && c.status == statusIdle && s.Kind != sqlscan.Begin {
			c.announceCommit()
		}
		if !sent && c.ok() {
			c.server.send(&pgproto3.Query{String: c.sent.String()})
			sent = true
		}
		c.awaitResult(s)
		c.ahead = i < len(all)-1
		c.finish(s)
	}
	if !sent {
		c.server.send(&pgproto3.Sync{}) // for the status
	}
	c.awaitImplicitCommit()
}

var (
	// messageState matches the functions whose results depend on the bounds of a message.
	messageState = regexp.MustCompile(`^(current_query|statement_timestamp)$`)
	// lexerSetting matches what may change how the server reads a later message.
	lexerSetting = regexp.MustCompile(`(?i)client_encoding|\bset\s+(\w+\s+)?names\b|standard_conforming_strings|backslash_quote`)
)

// canSplit reports whether the statements of a query mean the same when they are sent one at a time.
// It notifies the observer if they may run, but not in that way.
func (c *Conn) canSplit(text string, all []*Statement) bool {
	why := c.obstacle(text, all)
	if why == "" && len(all) > 1 {
		valid, warnings := c.checkSyntax(text)
		if !valid {
			return false // nothing will run
		}
		if len(warnings) > 0 {
			why = "the server warns while it parses the query"
		}
	}
	if why != "" {
		c.observer.NotSplit(all, why)
	}
	return why == ""
}

// obstacle returns why splitting a query could change its meaning, or "".
func (c *Conn) obstacle(text string, all []*Statement) string {
	isPlain := !strings.ContainsFunc(text, func(r rune) bool { return r == '\\' || r >= utf8.RuneSelf })
	switch {
	case c.unsynced:
		return "it follows a pipeline without Sync"
	case len(all) > 1 && !isPlain && (c.hadOtherSyntax || lexerSetting.MatchString(text)):
		return "its characters depend on client_encoding or standard_conforming_strings"
	}
	notifies := false
	for _, s := range all {
		if i := slices.IndexFunc(s.Calls, messageState.MatchString); i >= 0 && s.Kind != sqlscan.DDL {
			return "it calls " + s.Calls[i]
		}
		if p := c.prepared[s.Name(1)]; s.Is(0, "execute") && p != nil && p.Kind != sqlscan.Data {
			return "it executes a prepared statement that is no query"
		}
		if s.Is(1, "local") && s.Name(2) == "client_min_messages" { // see endImplicit
			return "it sets client_min_messages for one transaction"
		}
		if notifies && s.Is(0, "listen", "unlisten") { // the server reads notifications when it is idle
			return "it changes its channels after a commit"
		}
		notifies = notifies || s.Kind == sqlscan.Commit || s.Kind == sqlscan.Rollback
	}
	return ""
}

// checkSyntax has the server parse a query without running it. A Parse message does that: the server
// parses the whole text, and only then rejects it if it has several statements. response has the
// warnings and the error of the parser.
func (c *Conn) checkSyntax(text string) (valid bool, response []message) {
	// The error must not fail the client's transaction. After a pipeline without Sync, only a refused query
	// is checked, which fails it anyway. PostgreSQL 18 may then report a block that allows no savepoint.
	if c.status == statusInBlock && !c.unsynced {
		c.hidden("SAVEPOINT simulate_exec")
		if !c.ok() {
			return false, nil
		}
		defer c.hidden("ROLLBACK TO simulate_exec; RELEASE simulate_exec")
	}
	c.server.send(&pgproto3.Parse{Query: text})
	c.server.send(&pgproto3.Parse{Query: abortTransaction}) // Sync must never commit an open pipeline
	for _, m := range c.exchange(&pgproto3.Sync{}) {
		var e pgproto3.ErrorResponse
		isSyntaxError := m.kind() == 'E' && e.Decode(m.body()) == nil && e.Code == string(sqlstate.SyntaxError)
		if m.kind() == '1' || isSyntaxError && e.Routine == "exec_parse_message" {
			return true, response
		}
		response = append(response, m)
	}
	return false, response
}

// stepThrough runs the statements of a simple query one at a time, with a block of the proxy's own
// in place of the server's implicit transaction.
func (c *Conn) stepThrough(text string, all []*Statement) {
	c.withheld.active = true
	ownBlock := false
	for i := 0; i < len(all) && c.ok(); i++ {
		s := all[i]
		c.sent = editedText{text: text, edits: sqlscan.Edits{{End: s.Offset}}}
		c.sent.addEdits(s)
		c.start(s)
		if c.ok() && c.status == statusIdle && !ownBlock {
			c.hidden("BEGIN")
			ownBlock = true
		}
		if c.ok() {
			ownBlock = c.step(s, ownBlock)
		}
		c.finish(s)
	}
	if ownBlock {
		c.endOwnBlock()
	}
	c.server.send(&pgproto3.Sync{}) // for the status
	c.awaitImplicitCommit()
}

// step runs one statement, and reports whether the proxy's own block is open afterwards.
func (c *Conn) step(s *Statement, ownBlock bool) bool {
	query := &pgproto3.Query{String: s.edits.Apply(s.Text)}
	switch {
	case ownBlock && s.Kind == sqlscan.Begin:
		// The block becomes the client's, who must not be warned that it was open already.
		c.relayResult(s, slices.DeleteFunc(c.exchange(query), isNotice))
		return !c.ok()
	case ownBlock && slices.Contains([]sqlscan.Kind{sqlscan.Commit, sqlscan.Rollback, sqlscan.Savepoint}, s.Kind):
		c.endImplicit(s)
		return false
	}
	c.server.send(query)
	c.awaitResult(s)
	c.awaitReady()
	return ownBlock
}

// endImplicit runs a statement that needs a block, although the client has opened none. The server
// answers that with a warning or an error, but would not do so in the proxy's block. So the proxy ends
// its block, and gets the server's own words from a query that repeats the statement.
func (c *Conn) endImplicit(s *Statement) {
	repeated := &pgproto3.Query{String: s.Text + "\n;" + s.Text}
	if s.Kind == sqlscan.Savepoint || chains(s) {
		c.hidden("ROLLBACK")
		c.relayResult(s, c.exchange(repeated))
		return
	}
	result := c.exchange(&pgproto3.Query{String: s.Text})
	if warnings := c.exchange(repeated); len(warnings) > 0 && isNotice(warnings[0]) {
		c.relay(warnings[0])
	}
	c.relayResult(s, result)
}

// relayResult relays the response to a statement without rows.
func (c *Conn) relayResult(s *Statement, response []message) {
	for _, m := range response {
		c.relay(m)
		if m.kind() == 'C' {
			s.Tag = m.tag()
		}
	}
}

// endOwnBlock ends the proxy's block as the server ends an implicit transaction: the last statement
// completes only after the notices of the commit, and only if that succeeds.
func (c *Conn) endOwnBlock() {
	c.announceCommit()
	if !c.ok() {
		c.hidden("ROLLBACK")
		return
	}
	completion := c.retractCompletion()
	for _, m := range c.exchange(&pgproto3.Query{String: "COMMIT"}) {
		if m.kind() != 'C' {
			c.relay(m)
		} else if len(completion) > 0 {
			c.relay(completion)
		}
	}
}

func isNotice(m message) bool { return m.kind() == 'N' }
