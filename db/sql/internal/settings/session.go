package settings

import (
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
)

// Session holds the variables of one connection. The exported fields are their parsed values;
// change them only through Set.
type Session struct {
	Eval    *scalar.Settings
	Schema  schema.Session
	Planner *search.Config

	// BatchIsTransaction makes the statements of a query string one implicit transaction.
	BatchIsTransaction bool
	SafeUpdates        bool
	// ForceRestart makes every savepoint name behave like cockroach_restart.
	ForceRestart bool
	DistSQL      string
	// The timeouts are 0 if there is no limit.
	StatementTimeout, LockTimeout, IdleTimeout, IdleInTxnTimeout time.Duration
	// DeadlockTimeout is how long a statement waits for a lock before it looks for a deadlock.
	DeadlockTimeout time.Duration
	// WorkMem is the memory budget of a statement, and ResultBuffer the size of the result buffer, in bytes.
	WorkMem, ResultBuffer int64
	// SpillBytes replaces the knob sql.spill.bytes for this session, unless it is 0.
	SpillBytes int64

	// Authorize returns an error if the session may not select a role with SET ROLE or, if asSessionUser
	// is set, with SET SESSION AUTHORIZATION. If it is nil, all are allowed.
	Authorize func(role string, asSessionUser bool) error
	// AuthorizeAdmin returns an error unless the current user may set a variable that is reserved for
	// administrators. It may be nil.
	AuthorizeAdmin func(variable string) error
	// AuthorizeDatabase returns an error unless the current user may switch to a database. It may be nil.
	AuthorizeDatabase func(name string) error
	// IsAdmin reports whether a role is a superuser. If it is nil, only root is.
	IsAdmin func(role string) bool

	loginUser, sessionUser, role string
	userFixed                    bool // RunAs is in effect
	overrides                    int  // the calls of Override that are in effect

	notify       func(*sqlstate.Error)
	minSeverity  int
	defaultModes Modes
	honorsLevels bool // see kv.IsolationPolicy
	queried      bool // the transaction has run a query, so it can no longer become read-write

	defaults       map[string]value // where they differ from the table of variables
	clientDefaults map[string]bool  // defaults from the startup message, which override cluster settings
	clusterVersion int64            // 1 + the catalog version of the last FollowCluster

	current    snapshot
	start      snapshot   // at the start of the transaction
	savepoints []snapshot // oldest first
	generation uint64

	reported           []string // last values sent to the client, parallel to reportedNames
	reportedGeneration uint64
}

// value is the value of a variable. The zero value stands for the variable's default.
type value struct {
	input string // as the client wrote it, or as shown for a partial variable; applying it again gives the same result
	shown string // as SHOW prints it
	isSet bool
}

// entry is the state of one variable.
type entry struct {
	current     value
	afterCommit value // differs from current after SET LOCAL
	// routineSets counts the plain SETs under Override, which must notice one that repeats a value.
	routineSets int
}

// snapshot is the state of all variables. Its map is never modified, so snapshots are cheap to keep.
type snapshot struct {
	entries map[string]entry
	id      uint64 // snapshots with the same id have the same entries
	modes   Modes
}

// Identity is what a session knows about itself when it starts.
type Identity struct {
	User, Database string
	// TemporarySchema is the name of the schema for temporary tables.
	TemporarySchema string
	// Defaults overrides the defaults of variables, by name. The values must be valid.
	Defaults [][2]string
	// DefaultIsolation is the initial isolation level. If it is empty, all levels are upgraded.
	DefaultIsolation string
}

// New returns a session in which all variables have their defaults. notify receives notices.
func New(id Identity, notify func(*sqlstate.Error)) *Session {
	s := &Session{Eval: scalar.DefaultSettings(), notify: notify, defaults: map[string]value{}}
	s.Planner = &search.Config{Settings: s.Eval}
	s.Schema = schema.Session{User: id.User, Temporary: id.TemporarySchema}
	s.loginUser = id.User
	own := [][2]string{{"database", id.Database}, {authorizationVariable, id.User}}
	if s.honorsLevels = id.DefaultIsolation != ""; s.honorsLevels {
		own = append(own, [2]string{defaultIsolationVariable, id.DefaultIsolation})
	}
	for _, d := range append(own, id.Defaults...) {
		s.defaults[d[0]] = value{input: d[1], shown: d[1], isSet: true}
	}
	for _, v := range variables {
		s.reapply(&v)
	}
	s.End(true)
	return s
}

// Generation changes whenever a variable changes. Cached plans depend on it.
func (s *Session) Generation() uint64 { return s.generation }

// effective returns the value that a variable has now.
func (s *Session) effective(v *variable) value {
	if e := s.current.entries[v.name]; e.current.isSet {
		return e.current
	}
	return s.defaultOf(v)
}

func (s *Session) defaultOf(v *variable) value {
	if d, ok := s.defaults[v.name]; ok {
		return d
	}
	return value{input: v.initial, shown: v.initial}
}

// reapply updates the parsed value of a variable. Its text was validated when it was set.
func (s *Session) reapply(v *variable) {
	if v != nil && v.apply != nil {
		_, _ = v.apply(s, s.effective(v).input)
	}
}

// Get returns the value of a variable as SHOW prints it.
func (s *Session) Get(name string) (string, error) {
	v, err := s.find(name, false)
	if err != nil {
		return "", err
	}
	if v.show != nil {
		return v.show(s), nil
	}
	return s.effective(v).shown, nil
}

// ColumnName returns the name of the result column of SHOW name.
func (s *Session) ColumnName(name string) string {
	v := lookup(name)
	if v == nil {
		return name
	}
	if i := slices.IndexFunc(reportedNames, func(n string) bool { return strings.EqualFold(n, v.name) }); i >= 0 && s.Eval.Postgres {
		return reportedNames[i]
	}
	return v.name
}

// All returns the names and values that SHOW ALL lists, sorted by name.
func (s *Session) All() (all [][2]string) {
	names := slices.Sorted(maps.Keys(s.defaults))
	for _, v := range variables {
		if !v.unlisted || s.current.entries[v.name].current.isSet {
			names = append(names, v.name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		text, _ := s.Get(name)
		all = append(all, [2]string{name, text})
	}
	return all
}

// maxCustom is how many variables with a dot in their name a session may define.
const maxCustom = 1000

// find returns the variable with the given name. With define it creates a custom variable, which
// then exists until the session ends.
func (s *Session) find(name string, define bool) (*variable, error) {
	if v := lookup(name); v != nil {
		return v, nil
	}
	key := strings.ToLower(name)
	if _, exists := s.defaults[key]; !exists {
		if !define || !strings.Contains(key, ".") {
			return nil, sqlstate.New(sqlstate.UndefinedObject, "unrecognized configuration parameter %q", name)
		}
		if len(s.defaults) >= maxCustom {
			return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "a session can define at most %d variables", maxCustom)
		}
		s.defaults[key] = value{}
	}
	return &variable{name: key}, nil
}

// Set assigns a variable; a nil text resets it, which needs an admin if setting does. A local value
// lasts until the transaction ends.
func (s *Session) Set(name string, text *string, local bool) error {
	v, err := s.find(name, true)
	switch {
	case err != nil:
		return err
	case s.userFixed && (v.name == roleVariable || v.name == authorizationVariable):
		return sqlstate.New(sqlstate.InsufficientPrivilege, "cannot set parameter %q within security-definer function", v.name)
	case v.setMode != nil:
		return v.setMode(s, text)
	case v.readOnly:
		// Drivers set the session's user to the one that it already has.
		if shown, _ := s.Get(v.name); strings.HasPrefix(v.name, "session_") && (text == nil || *text == shown) {
			return nil
		}
		return sqlstate.New("55P02", "parameter %q cannot be changed", v.name)
	}
	var next value
	if text != nil {
		if err := s.authorize(v, *text); err != nil {
			return err
		}
		if next, err = s.parse(v, *text); err != nil {
			return err
		}
	} else if NeedsAdmin(v.name) {
		if err := s.authorize(v, ""); err != nil {
			return err
		}
	}
	s.store(v, next, local)
	if v.name == authorizationVariable {
		s.store(lookup(roleVariable), value{}, local)
	}
	if v.name == "dialect" {
		s.setDialectVariables(text == nil, local)
	}
	return nil
}

// parse validates a value, applies it and returns the form to store. It warns of a value that may
// not do what the client expects. In the PostgreSQL dialect, the time zone LOCAL is the session's default.
func (s *Session) parse(v *variable, text string) (value, error) {
	if v.name == "timezone" && s.Eval.Postgres && strings.EqualFold(text, "local") {
		text = s.defaultOf(v).input
	}
	next := value{input: text, shown: text, isSet: true}
	if v.apply != nil {
		var err error
		if next.shown, err = v.apply(s, text); err != nil {
			return value{}, v.explain(err, text)
		}
	}
	if v.partial {
		next.input = next.shown // a rollback applies the input again, on top of another value
	}
	switch {
	case v.noEffect && next.shown != v.initial:
		s.Notice("parameter %q is accepted without effect", v.name)
	case v.name == defaultIsolationVariable:
		s.noteIsolation(text)
	case plpgsqlChecks[v.name] != nil:
		s.warnIfInvalid(v, text)
	}
	return next, nil
}

// store assigns a parsed value. The generation changes only if the entry does.
func (s *Session) store(v *variable, next value, local bool) {
	old := s.current.entries[v.name]
	e := entry{current: next, afterCommit: next, routineSets: old.routineSets}
	if local {
		e.afterCommit = old.afterCommit
	} else if s.overrides > 0 {
		e.routineSets++
	}
	if e != old {
		entries := make(map[string]entry, len(s.current.entries)+1)
		maps.Copy(entries, s.current.entries)
		entries[v.name] = e
		s.generation++
		s.current.entries, s.current.id = entries, s.generation
	}
	s.reapply(v)
}

// setDialectVariables assigns the variables that the dialect implies.
func (s *Session) setDialectVariables(reset, local bool) {
	digits, intSize := "0", "8"
	if s.Eval.Postgres {
		digits, intSize = "1", "4"
	}
	on := onOff(s.Eval.Postgres)
	for _, d := range [][2]string{{"integer_division", on}, {"null_ordered_last", on}, {"extra_float_digits", digits}, {"default_int_size", intSize}} {
		s.store(lookup(d[0]), value{input: d[1], shown: d[1], isSet: !reset}, local)
	}
}

// ResetAll resets every variable that has been set, except those of ResetUser.
func (s *Session) ResetAll() {
	to := snapshot{modes: s.current.modes}
	if kept := s.userEntries(); len(kept) > 0 {
		to.entries, to.id = kept, s.generation+1
	}
	s.restore(to)
}

// SetDefaults applies the settings of a startup message. RESET returns to them. They override those
// of earlier calls as a whole: as in PostgreSQL, a partial value takes nothing from them.
func (s *Session) SetDefaults(list [][2]string) error {
	// The dialect comes first, because the others may override the variables that it implies.
	for _, first := range []bool{true, false} {
		for _, p := range list {
			if (p[0] == "dialect") != first {
				continue
			}
			if v := lookup(p[0]); v != nil && v.partial {
				_, _ = v.apply(s, v.initial) // the initial value is always valid
			}
			if err := s.Set(p[0], &p[1], false); err != nil {
				return err
			}
		}
	}
	if s.clientDefaults == nil {
		s.clientDefaults = map[string]bool{}
	}
	for _, name := range slices.Sorted(maps.Keys(s.current.entries)) {
		s.defaults[name], s.clientDefaults[name] = s.current.entries[name].current, true
	}
	s.ResetAll()
	s.End(true)
	return nil
}

// restore makes a snapshot current.
func (s *Session) restore(to snapshot) {
	from := s.current
	s.current = to
	if from.id == to.id {
		return
	}
	s.generation++
	for _, v := range variables {
		if from.entries[v.name].current != to.entries[v.name].current {
			s.reapply(&v)
		}
	}
}

// Savepoint pushes a savepoint.
func (s *Session) Savepoint() { s.savepoints = append(s.savepoints, s.current) }

// RollbackTo restores the values of savepoint i, counted from 0, and drops later savepoints.
func (s *Session) RollbackTo(i int) {
	s.restore(s.savepoints[i])
	s.savepoints = s.savepoints[:i+1]
}

// Release drops savepoint i and later ones. Variables keep their values, except that READ ONLY ends
// with the savepoint in which it was set.
func (s *Session) Release(i int) {
	s.current.modes.ReadOnly = s.savepoints[i].modes.ReadOnly
	s.savepoints = s.savepoints[:i]
}

// Abort undoes the changes since the innermost savepoint, or since the start of the transaction.
func (s *Session) Abort() {
	if n := len(s.savepoints); n > 0 {
		s.RollbackTo(n - 1)
		return
	}
	s.restore(s.start)
}

// End ends the transaction and prepares the modes of the next one.
func (s *Session) End(committed bool) {
	switch {
	case !committed:
		s.restore(s.start)
	case s.current.id != s.start.id:
		s.dropLocal()
	}
	s.current.modes = s.defaultModes
	s.start, s.savepoints, s.queried = s.current, nil, false
}

// dropLocal undoes SET LOCAL.
func (s *Session) dropLocal() {
	entries, changed := map[string]entry{}, false
	for _, name := range slices.Sorted(maps.Keys(s.current.entries)) {
		e := s.current.entries[name]
		entries[name] = entry{current: e.afterCommit, afterCommit: e.afterCommit}
		changed = changed || e.current != e.afterCommit
	}
	if changed {
		s.restore(snapshot{entries: entries, id: s.generation + 1})
	}
}

// Mark is a position within a transaction from which its statements can be retried.
type Mark struct {
	current    snapshot
	savepoints []snapshot
	queried    bool
}

// Mark returns the current position.
func (s *Session) Mark() Mark { return Mark{s.current, slices.Clone(s.savepoints), s.queried} }

// Rewind undoes everything since a mark of the same transaction, including changes of savepoints.
func (s *Session) Rewind(m Mark) {
	s.restore(m.current)
	s.savepoints, s.queried = slices.Clone(m.savepoints), m.queried
}

// reportedNames are the variables whose changes PostgreSQL reports to clients, as it spells them.
var reportedNames = []string{
	"application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "in_hot_standby", "integer_datetimes", "IntervalStyle",
	"is_superuser", "server_encoding", "server_version", "session_authorization", "standard_conforming_strings", "TimeZone",
}

// Report calls send for each reported variable that has changed since the last call. With all it
// calls send for every reported variable.
func (s *Session) Report(all bool, send func(name, value string)) {
	if s.reported == nil {
		s.reported = make([]string, len(reportedNames))
	} else if !all && s.reportedGeneration == s.generation {
		return
	}
	s.reportedGeneration = s.generation
	for i, name := range reportedNames {
		// The protocol does not let server_version change after startup, although the dialect does.
		if text, _ := s.Get(name); all || text != s.reported[i] && name != "server_version" {
			s.reported[i] = text
			send(name, text)
		}
	}
}

// severities are the values of client_min_messages, in ascending order.
var severities = []string{"debug5", "debug4", "debug3", "debug2", "debug1", "log", "notice", "warning", "error"}

// Notice sends a notice to the client.
func (s *Session) Notice(format string, args ...any) {
	s.Send(sqlstate.New(sqlstate.Successful, format, args...))
}

// Send sends a notice or a warning, unless client_min_messages hides it.
func (s *Session) Send(n *sqlstate.Error) {
	severity := "warning"
	if n.Code == sqlstate.Successful || n.Severity == "NOTICE" {
		severity = "notice"
	}
	if slices.Index(severities, severity) >= s.minSeverity {
		s.notify(n)
	}
}

// CheckDefault returns the canonical name of a variable, or an error if the value cannot be its
// default in new sessions. A nil text checks only the name.
func CheckDefault(name string, text *string) (string, error) {
	scratch := New(Identity{}, func(*sqlstate.Error) {})
	v, err := scratch.find(name, true)
	if err != nil {
		return "", err
	}
	if v.setMode != nil || v.name == "database" || strings.HasPrefix(v.name, "session_") && v.name != "session_replication_role" {
		return "", sqlstate.New("55P02", "parameter %q cannot have a stored default", v.name)
	}
	return v.name, scratch.Set(name, text, false)
}

// ExpressionSettings returns those variables that change the value of an expression and differ from
// their initial values. A job that evaluates the expressions of a statement needs them.
func (s *Session) ExpressionSettings() (list [][2]string) {
	for _, name := range []string{"dialect", "integer_division", "timezone", "datestyle", "intervalstyle", "bytea_output"} {
		v := lookup(name)
		if now := s.effective(v); now.shown != v.initial || name == "integer_division" && s.Eval.Postgres {
			list = append(list, [2]string{name, now.input})
		}
	}
	return list
}
