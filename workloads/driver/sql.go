package driver

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/sim/env"
)

// SQL is a client endpoint that speaks SQL: its transactions are of type SQLTx. Package cluster satisfies it.
type SQL interface {
	Txns
	// Exec runs a statement that commits by itself.
	Exec(t env.Task, sql string, args ...any) (SQLResult, error)
}

// SQLTx is an attempt of a transaction that runs SQL statements.
type SQLTx interface {
	Tx
	// Exec runs a statement. Args stand for $1, $2 and so on: numbers of type int64, strings, and Decimal. Its error may be an *SQLError.
	Exec(t env.Task, sql string, args ...any) (SQLResult, error)
}

// Decimal is an argument of type DECIMAL, such as "12.34".
type Decimal string

// SQLResult is the outcome of one statement.
type SQLResult = sqlclient.Result

// SQLError is an error that the database sent.
type SQLError struct {
	Code string // SQLSTATE
	Err  error
}

// Error implements error.
func (e *SQLError) Error() string { return e.Err.Error() + " (" + e.Code + ")" }

// Unwrap returns the error as the client got it.
func (e *SQLError) Unwrap() error { return e.Err }

// SQLState returns the code of the SQLError in err's chain, or "" if there is none.
func SQLState(err error) string {
	if e, ok := errors.AsType[*SQLError](err); ok {
		return e.Code
	}
	return ""
}

const (
	CodeForeignKey = "23503" // a foreign key is violated
	codeUnique     = "23505" // a unique constraint is violated
	codeInternal   = "XX000"
)

// Exec runs a statement in the transaction.
func (x *Transaction) Exec(t env.Task, sql string, args ...any) (SQLResult, error) {
	x.statements = append(x.statements, FormatStatement(sql, args))
	return x.Tx.(SQLTx).Exec(t, sql, args...)
}

// Try runs a statement that may violate a constraint. If it does, the transaction continues as if it had not run, and code is the SQLSTATE.
func (x *Transaction) Try(t env.Task, sql string, args ...any) (res SQLResult, code string, err error) {
	s, err := x.Tx.Savepoint(t)
	if err != nil {
		return res, "", err
	}
	res, err = x.Exec(t, sql, args...)
	if code = SQLState(err); !sqlclient.HasClass(code, "23") {
		return res, "", err
	}
	return res, code, x.Tx.RollbackTo(t, s)
}

// FormatStatement is a statement with its arguments, for people.
func FormatStatement(sql string, args []any) string {
	if len(args) == 0 {
		return sql
	}
	return fmt.Sprintf("%s -- %v", sql, args)
}

// Statements are those of the transaction that committed at a timestamp; nil if it was none of SQL.
func (b *Base) Statements(commit history.Timestamp) []string { return b.StatementsByCommit[commit] }

// ExecSetup runs statements that make tables.
func (b *Base) ExecSetup(t env.Task, c *Client, statements []string) error {
	db, ok := c.KV.(SQL)
	if !ok {
		return errors.New("the workload needs clients that speak SQL")
	}
	for len(statements) > 0 {
		// Few transactions, since each waits for leases and clocks: the tables should be there when the faults begin.
		n := 1
		for n < len(statements) && !byItself(statements[n-1]) && !byItself(statements[n]) {
			n++
		}
		text := strings.Join(statements[:n], "; ")
		if _, err := db.Exec(t, text); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
		statements = statements[n:]
	}
	return nil
}

// ClusterRegions returns the names of the regions, or an error if the gateway does not know all of
// them yet. orderBy is a clause that starts with a space, or "".
func ClusterRegions(t env.Task, c *Client, orderBy string) ([]string, error) {
	res, err := c.KV.(SQL).Exec(t, "SELECT region FROM [SHOW REGIONS FROM CLUSTER]"+orderBy)
	if err != nil {
		return nil, err
	}
	if len(res.Rows) < c.Regions {
		return nil, fmt.Errorf("the gateway knows only %d of %d regions", len(res.Rows), c.Regions)
	}
	return slices.Concat(res.Rows...), nil
}

// AddRegionsSQL returns the statements that add regions to defaultdb. The first becomes the primary.
func AddRegionsSQL(regions []string) (statements []string) {
	command := "PRIMARY REGION"
	for _, region := range regions {
		statements = append(statements, fmt.Sprintf(`ALTER DATABASE defaultdb %s "%s"`, command, strings.ReplaceAll(region, `"`, `""`)))
		command = "ADD REGION IF NOT EXISTS"
	}
	return statements
}

// byItself reports that a statement of a set-up shares no transaction with others: splits take their time, which a client's time-out bounds.
func byItself(sql string) bool {
	return strings.Contains(sql, " SPLIT AT ") || strings.HasPrefix(sql, "SET CLUSTER SETTING")
}

// Scattered is a number that no other n has, anywhere in 32 bits, so that rows with new numbers lie in all ranges.
func Scattered(n int64) int64 { return int64(uint32(n) * 2654435761) }

// SplitInQuarters are the statements that split a table whose keys are scattered.
func SplitInQuarters(table string) string {
	return fmt.Sprintf("ALTER TABLE %s SPLIT AT VALUES (%d), (%d), (%d)", table, 1<<30, 2<<30, 3<<30)
}

// internal notes an error by which the database says that it has a bug, whatever the statement was.
func (b *Base) internal(op *history.Op, err error) {
	var e *SQLError
	if errors.As(err, &e) && e.Code == codeInternal {
		b.reportMalformed(op, "%v", e)
	}
}

// Complete records the outcome of a statement that commits by itself. A compare-and-set from nothing is
// an INSERT, so a unique violation means that its condition is false.
func (b *Base) Complete(c *Client, op *history.Op, commit Timestamp, err error) {
	b.internal(op, err)
	inserts := len(op.Actions) == 1 && op.Actions[0].F == history.CAS && op.Actions[0].Expect.IsAbsent()
	if inserts && SQLState(err) == codeUnique && !errors.Is(err, ErrAmbiguous) {
		c.Recorder.Complete(op, c.Now(), history.Fail, history.ConditionFailed, history.Timestamp{})
		return
	}
	c.complete(op, history.Timestamp(commit), err)
}

// Requirement is a kind that transactions of a run must do, and the choice of a client that may do it.
// A kind that depends on other transactions has a Requirement for each of their choices too.
type Requirement struct {
	Kind   string
	Choice int
}

// KindsOf returns the distinct kinds of the requirements.
func KindsOf(duties []Requirement) []string {
	var out []string
	for _, d := range duties {
		if !slices.Contains(out, d.Kind) {
			out = append(out, d.Kind)
		}
	}
	return out
}

// Choose returns choice or, half of the time, one that leads to a kind that no transaction of the run has done yet.
func (b *Base) Choose(c *Client, choice int, duties []Requirement) int {
	owed := b.owed()
	if len(owed) == 0 || c.Rand.IntN(2) == 0 {
		return choice
	}
	want := owed[c.Rand.IntN(len(owed))]
	leading := slices.DeleteFunc(slices.Clone(duties), func(d Requirement) bool { return d.Kind != want })
	switch len(leading) {
	case 0:
		return choice
	case 1:
		return leading[0].Choice
	}
	return leading[c.Rand.IntN(len(leading))].Choice
}

// ExecImplicit runs a statement that commits by itself. It is recorded with what it writes, or with what saw makes of its answer.
func (b *Base) ExecImplicit(t env.Task, c *Client, writes []history.Action, saw func(SQLResult) []history.Action, sql string, args ...any) Outcome {
	op := c.Invoke(writes...)
	res, err := c.KV.(SQL).Exec(t, sql, args...)
	if err == nil && saw != nil {
		if actions := saw(res); actions != nil {
			op.Actions = actions
		}
	}
	b.Complete(c, op, res.Commit, err)
	if ts := history.Timestamp(res.Commit); err == nil && !ts.IsZero() {
		b.StatementsByCommit[ts] = []string{FormatStatement(sql, args)}
	}
	return Outcome{op, err}
}

// ParseNumber reads a number out of a result.
func (x *Transaction) ParseNumber(text string) history.Value {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("%q is not a row number", text))
	}
	return history.Int(n)
}

// RecordWrite notes a write to a row, for readers of the history.
func (x *Transaction) RecordWrite(f history.F, table string, id int64) {
	x.Op.Actions = append(x.Op.Actions, x.RowWrite(f, table, id))
}

// RecordRead notes a read of a row, without its result.
func (x *Transaction) RecordRead(table string, id int64) {
	x.Op.Actions = append(x.Op.Actions, history.Action{F: history.Read, Key: x.rowKey(table, id)})
}

// rowKey returns the key that stands for a row in the history.
func (b *Base) rowKey(table string, id int64) string {
	return fmt.Sprintf("%s%s/%d", SlotPrefix(int(id)%b.Slots), table, id)
}

// RowWrite returns the history's action for a write to a row.
func (b *Base) RowWrite(f history.F, table string, id int64) history.Action {
	a := history.Action{F: f, Key: b.rowKey(table, id)}
	if f != history.Delete {
		a.Arg = history.Int(b.NextValue())
	}
	return a
}

// AwaitNodes lets nodes begin to listen. A client that is refused by the nearest goes to one far away, and stays there: it would load tables
// from another region.
func AwaitNodes(t env.Task, c *Client) error {
	const boot = 3 * time.Second
	if left := boot - time.Duration(c.Now()); left > 0 {
		return t.Sleep(left)
	}
	return nil
}
