package conn

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/jobs"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Probes of the package.
const (
	// ProbeCommitting and ProbeCommitted surround the commit of a transaction that writes or locks.
	ProbeCommitting env.Probe = "sql: before the commit"
	ProbeCommitted  env.Probe = "sql: committed, before the answer"
	// ProbeLeaseOver marks that a transaction whose descriptor lease has ended reads the schema version.
	ProbeLeaseOver env.Probe = "sql: lease over before the commit"
	// ProbeJobStep marks that a node is about to commit a step of a job.
	ProbeJobStep env.Probe = "sql: step of a schema change, before its commit"
	// ProbeJobTaken marks that a node has adopted the job of another node.
	ProbeJobTaken = jobs.ProbeAdopted
	// ProbeAlone marks that the gateway reruns a query itself after a remote part has failed.
	ProbeAlone env.Probe = "sql: a distributed query is run again at the gateway"
	// ProbeRefreshed marks that statistics were refreshed automatically.
	ProbeRefreshed = admin.ProbeRefreshed
)

// Probes lists the probes of the SQL layer.
func Probes() []env.Probe {
	own := []env.Probe{ProbeCommitted, ProbeCommitting, ProbeLeaseOver, ProbeJobStep}
	return slices.Concat(own, jobs.Probes(), []env.Probe{ProbeAlone}, admin.Probes(), flow.Probes(), schema.Probes(), advisory.Probes())
}

// Observer is told of the connections of one node's clients. It is called in the middle of events: it does not wait, and changes
// nothing that the database sees.
type Observer interface {
	// Connected is told of a connection to a node (Config.Name), and the client's name for it (Options.Client). It returns what is
	// told of the connection; nil: nothing is.
	Connected(node, client string) Follower
}

// Follower is told what one connection does.
type Follower interface {
	// Commit is told of each commit of a transaction that writes or locks, before it is sent and once it has taken effect, with the
	// transaction's statements. If it returns true the gateway cuts the connection at that point, as if it had died: before,
	// the transaction is rolled back; after, the client is not told.
	Commit(done bool, statements []Statement) (cut bool)
	// Begin is told that a transaction begins. It returns what is told of its batches; nil: nothing is.
	Begin() kv.TxnObserver
	// End is told that the transaction has ended in one way or the other, with its statements.
	End(statements []Statement)
	// Read is told of a query that read one key without a transaction, at a timestamp, and of its answer.
	Read(key keys.Key, r *kv.GetResponse, at hlc.Timestamp, statements []Statement)
	// Answer is told that the client's requests up to here are answered by the n-th message that it is sent. A client that is told at
	// once of all that happens has no such messages.
	Answer(n int64)
}

// ReadTimer is a Follower that needs to know when the queries that Read reports have begun.
type ReadTimer interface {
	// BeforeRead is called before such a query sends its request. Read follows unless the query fails
	// or is run again in a transaction.
	BeforeRead()
}

// LevelReader is a Follower that can record point reads where isolation levels are honored. With any
// other Follower, each query of such a cluster runs in a transaction.
type LevelReader interface {
	// AcceptsLevels reports whether the Follower can record the next point read.
	AcceptsLevels() bool
	// SetReadLevel is called before Read, with the level of the session.
	SetReadLevel(level kv.Isolation)
}

// Injector is a Follower that also changes what its connection does, in order to test the client.
type Injector interface {
	Follower
	// Defaults returns session variables that apply unless the client sets them at login.
	Defaults() [][2]string
	// BeforeStatement is called before each statement, except during an automatic retry. If it
	// returns an error, the statement fails with it and does not run.
	BeforeStatement(s Statement) error
	// CommitError is called after each call of Commit that did not cut the connection. If it returns
	// an error, the client receives it: the transaction is rolled back, unless the commit is done.
	CommitError() error
	// Retrying is called before each automatic retry.
	Retrying()
}

// Statement is what a client had run, with the values of its placeholders.
type Statement struct {
	Text  string
	args  []types.Datum
	types []*types.Type // of args

	ddl, dml bool
}

// NewStatement returns the record of a statement that another server has run.
func NewStatement(text string, args []types.Datum, argTypes []*types.Type, ddl, dml bool) Statement {
	return Statement{Text: text, args: args, types: argTypes, ddl: ddl, dml: dml}
}

// IsDDL reports whether the statement changes the schema.
func (s Statement) IsDDL() bool { return s.ddl }

// IsDML reports whether the statement is a query or changes rows.
func (s Statement) IsDML() bool { return s.dml }

// String prints the statement on one line, with the values behind it: UPDATE t SET a = $1 -- $1 = 5.
func (s Statement) String() string {
	var b strings.Builder
	b.Grow(len(s.Text))
	for word := range strings.FieldsSeq(s.Text) {
		if b.Len() > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(word)
	}
	f := types.DefaultFormat()
	for i, d := range s.args {
		sep, value := ", ", "NULL"
		if i == 0 {
			sep = " -- "
		}
		if d != nil {
			value = types.FormatText(d, s.types[i], &f)
		}
		fmt.Fprintf(&b, "%s$%d = %s", sep, i+1, value)
	}
	return b.String()
}

// errCut ends the call in which a Follower cuts the connection. The client never receives it.
var errCut = sqlstate.New(sqlstate.ConnectionException, "the connection is cut")

// Cut reports whether the connection must end without sending anything more to its client.
func (c *Conn) Cut() bool { return c.observed.cut }

// Answer notifies the Follower that the n-th message to the client answers all requests so far.
func (c *Conn) Answer(n int64) {
	if f := c.observed.follower; f != nil {
		f.Answer(n)
	}
}

// observation is what a connection records for its Follower.
type observation struct {
	follower   Follower    // nil if the connection is not observed
	injector   Injector    // follower, if it is one
	statements []Statement // of the open transaction
	cut        bool
}

func (o *observation) record(s *portal.Statement, args []types.Datum) {
	if o.follower == nil {
		return
	}
	n := Statement{Text: s.Text, ddl: schema.Changes(s.Tree)}
	n.dml = !n.ddl && s.HasPlan()
	if s.Prepared != nil && len(s.Prepared.Params) == len(args) {
		n.args, n.types = args, s.Prepared.Params
	}
	o.statements = append(o.statements, n)
}

// injectError returns the error that the Injector forces on the statement that was recorded last.
func (c *Conn) injectError() error {
	o := &c.observed
	if o.injector == nil || c.call.retrying {
		return nil
	}
	s := o.statements[len(o.statements)-1]
	if s.Text == "" { // nested in another statement
		return nil
	}
	s.dml = s.dml && c.Status() != Failed // it will be rejected without running
	return o.injector.BeforeStatement(s)
}

// withDefaults returns the settings of a login, preceded by those of the Injector.
func (o *observation) withDefaults(settings [][2]string) [][2]string {
	if o.injector == nil {
		return settings
	}
	return slices.Concat(o.injector.Defaults(), settings)
}

// truncate forgets the statements of an attempt that is retried.
func (o *observation) truncate(n int) { o.statements = o.statements[:min(n, len(o.statements))] }

// commit reports a commit before it is sent, or after it is done. It returns errCut if the Follower
// cuts the connection, or the error that an Injector forces.
func (o *observation) commit(done bool) error {
	if o.follower != nil && o.follower.Commit(done, o.statements) {
		o.cut = true
		return errCut
	}
	if o.injector != nil {
		return o.injector.CommitError()
	}
	return nil
}

// end reports the end of a KV transaction.
func (o *observation) end() {
	if o.follower != nil {
		o.follower.End(o.statements)
		o.statements = nil
	}
}
