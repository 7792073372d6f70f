package txnstate

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// State is the state of a session's transaction.
type State uint8

// The states.
const (
	// None means that no transaction is open.
	None State = iota
	// Implicit is a transaction without BEGIN. It ends with the query string, or at Sync.
	Implicit
	// Explicit is a transaction block.
	Explicit
	// Aborted is a transaction block in which a statement has failed.
	Aborted
	// CommitWait is a transaction block that RELEASE SAVEPOINT cockroach_restart has committed.
	CommitWait
	numStates
)

// String returns the name of the state.
func (s State) String() string {
	return [...]string{"None", "Implicit", "Explicit", "Aborted", "CommitWait"}[s]
}

// InBlock reports whether the client has sent BEGIN and has not yet ended the block.
func (s State) InBlock() bool { return s >= Explicit }

// Event is an input of the machine.
type Event uint8

// The events.
const (
	// Statement is any statement or protocol message that has no event of its own.
	Statement Event = iota
	// Standalone is a statement that must not run in a transaction block, such as VACUUM.
	Standalone
	// Begin is BEGIN.
	Begin
	// Commit is COMMIT.
	Commit
	// Rollback is ROLLBACK.
	Rollback
	// Savepoint is SAVEPOINT or RELEASE SAVEPOINT.
	Savepoint
	// RollbackTo is ROLLBACK TO SAVEPOINT.
	RollbackTo
	// EarlyCommit is RELEASE SAVEPOINT cockroach_restart.
	EarlyCommit
	// Sync is the end of a query string, or the Sync message.
	Sync
	// Error is an error that is reported to the client.
	Error
	// Disconnect is the end of the session.
	Disconnect
	numEvents
)

// String returns the name of the event.
func (e Event) String() string {
	return [...]string{"Statement", "Standalone", "Begin", "Commit", "Rollback", "Savepoint", "RollbackTo", "EarlyCommit", "Sync", "Error", "Disconnect"}[e]
}

// action is what a transition asks of the Handler.
type action uint8

const (
	noAction action = iota
	commit
	rollback
)

// transition is one cell of the table. It has either a refusal or a next state.
type transition struct {
	next    State
	action  action
	warning sqlstate.Code
	refusal sqlstate.Code
}

const (
	noBlock = sqlstate.NoActiveTransaction
	inBlock = sqlstate.ActiveTransaction
	ignored = sqlstate.InFailedTransaction
)

// table lists every event for every state.
var table = [numStates][numEvents]transition{
	None: {
		Statement:   {next: Implicit},
		Standalone:  {next: Implicit},
		Begin:       {next: Explicit},
		Commit:      {next: None, warning: noBlock},
		Rollback:    {next: None, warning: noBlock},
		Savepoint:   {refusal: noBlock},
		RollbackTo:  {refusal: noBlock},
		EarlyCommit: {refusal: noBlock},
		Sync:        {next: None},
		Error:       {next: None},
		Disconnect:  {next: None},
	},
	Implicit: {
		Statement:   {next: Implicit},
		Standalone:  {next: Implicit},
		Begin:       {next: Explicit}, // the earlier statements become part of the block
		Commit:      {next: None, action: commit, warning: noBlock},
		Rollback:    {next: None, action: rollback, warning: noBlock},
		Savepoint:   {refusal: noBlock},
		RollbackTo:  {refusal: noBlock},
		EarlyCommit: {refusal: noBlock},
		Sync:        {next: None, action: commit},
		Error:       {next: None, action: rollback},
		Disconnect:  {next: None, action: rollback},
	},
	Explicit: {
		Statement:   {next: Explicit},
		Standalone:  {refusal: inBlock},
		Begin:       {next: Explicit, warning: inBlock},
		Commit:      {next: None, action: commit},
		Rollback:    {next: None, action: rollback},
		Savepoint:   {next: Explicit},
		RollbackTo:  {next: Explicit},
		EarlyCommit: {next: CommitWait, action: commit},
		Sync:        {next: Explicit},
		Error:       {next: Aborted},
		Disconnect:  {next: None, action: rollback},
	},
	Aborted: {
		Statement:   {refusal: ignored},
		Standalone:  {refusal: ignored},
		Begin:       {refusal: ignored},
		Commit:      {next: None, action: rollback},
		Rollback:    {next: None, action: rollback},
		Savepoint:   {refusal: ignored},
		RollbackTo:  {next: Explicit},
		EarlyCommit: {refusal: ignored},
		Sync:        {next: Aborted},
		Error:       {next: Aborted},
		Disconnect:  {next: None, action: rollback},
	},
	CommitWait: {
		Statement:   {refusal: ignored},
		Standalone:  {refusal: ignored},
		Begin:       {refusal: ignored},
		Commit:      {next: None},
		Rollback:    {next: None},
		Savepoint:   {refusal: ignored},
		RollbackTo:  {refusal: ignored},
		EarlyCommit: {refusal: ignored},
		Sync:        {next: CommitWait},
		Error:       {next: CommitWait},
		Disconnect:  {next: None},
	},
}

// Handler carries out the effects of transitions.
type Handler interface {
	// Commit commits the transaction. After an error the transaction is still open.
	Commit(t env.Task) error
	// Rollback discards the transaction's writes.
	Rollback(t env.Task)
	// End is the end-of-transaction hook. The machine is already in state None when it is called.
	// Its error comes from work that follows a commit, such as a schema change job.
	End(t env.Task, committed bool) error
	// Warn sends a warning to the client.
	Warn(warning *sqlstate.Error)
}

// Machine holds the transaction state of one session.
type Machine struct {
	state   State
	handler Handler
}

// New returns a machine in state None.
func New(h Handler) Machine { return Machine{handler: h} }

// State returns the current state.
func (m *Machine) State() State { return m.state }

// Check returns the error with which Apply would refuse an event, or nil. command is the name of
// the statement, for the message.
func (m *Machine) Check(e Event, command string) error {
	switch table[m.state][e].refusal {
	case noBlock:
		return NeedsBlock(command)
	case inBlock:
		return ForbidsBlock(command)
	case ignored:
		how := "aborted"
		if m.state == CommitWait {
			how = "committed"
		}
		return sqlstate.New(ignored, "current transaction is %s, commands ignored until end of transaction block", how)
	}
	return nil
}

// Apply performs the transition for an event. A refused event leaves the state unchanged. After any
// error the caller must either apply Error or retry the transaction.
//
// A COMMIT that fails has still ended the block. It leaves the machine in state Implicit, so that
// the following Error rolls back and returns to None.
func (m *Machine) Apply(t env.Task, e Event, command string) error {
	from := m.state
	tr := table[from][e]
	if tr.refusal != "" {
		return m.Check(e, command)
	}
	switch tr.warning {
	case noBlock:
		m.handler.Warn(sqlstate.New(noBlock, "there is no transaction in progress"))
	case inBlock:
		m.handler.Warn(sqlstate.New(inBlock, "there is already a transaction in progress"))
	}
	switch tr.action {
	case commit:
		if err := m.handler.Commit(t); err != nil {
			if tr.next == None {
				m.state = Implicit
			}
			return err
		}
	case rollback:
		m.handler.Rollback(t)
	}
	m.state = tr.next
	if from != None && tr.next == None {
		return m.handler.End(t, tr.action != rollback)
	}
	return nil
}

// Rewind returns to an earlier state of the open transaction, so that its statements can be retried.
// The transaction stays open even if that state was None.
func (m *Machine) Rewind(to State) { m.state = max(to, Implicit) }

// NeedsBlock returns the error for a command that is only valid in a transaction block.
func NeedsBlock(command string) *sqlstate.Error {
	return sqlstate.New(noBlock, "%s can only be used in transaction blocks", command)
}

// ForbidsBlock returns the error for a command that is not valid in a transaction block.
func ForbidsBlock(command string) *sqlstate.Error {
	return sqlstate.New(inBlock, "%s cannot run inside a transaction block", command)
}
