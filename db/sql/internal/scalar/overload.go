package scalar

import "simulacrum/db/sql/types"

// Volatility tells when a function gives the same result for the same arguments.
type Volatility uint8

// The volatilities, from the calmest on.
const (
	Immutable Volatility = iota // always: may be computed at planning time
	Stable                      // within a statement: now(), casts that look at the session
	Volatile                    // never: random(), nextval()
)

// Overload is one function or operator for one list of argument types. Package builtins has them all.
type Overload struct {
	Name       string // as SQL calls it; operators by their sign, "+"
	Params     []*types.Type
	Variadic   bool // the last parameter may repeat
	Returns    func(args []*types.Type) *types.Type
	Volatility Volatility
	NullArgs   bool // called with NULL arguments; else the result is NULL if one is
	// PrintsArgs is set if the function is Stable only because its result contains the text of its
	// arguments. A call is Immutable if casting each argument to text is.
	PrintsArgs bool
	// SharesState is set if one call can observe the effects of another, as with nextval and currval.
	SharesState bool
	// SeesWrites is set if a call can read the rows that its statement has written so far.
	SeesWrites bool
	// Locks is set if a call acquires or releases a lock.
	Locks bool
	// Extension must be installed for a statement to call the function; "" if none.
	Extension string
	// UserDefined is set if the function runs a routine or the checks of a domain.
	UserDefined bool
	// Pinned is set for a result of Pin.Call.
	Pinned bool
	// Inequality is set for the calls that InPostgresOrder returns.
	Inequality *CompareOp
	// Instance identifies an overload that is rebuilt for each call, and is "" for others.
	Instance string
	// Eval computes the result. Arguments are not NULL unless NullArgs is set.
	Eval func(c *Context, args []types.Datum) (types.Datum, error)
	// Work estimates the work of a call for Compute. It is nil if that is constant, or if Eval paces itself.
	Work func(args []types.Datum) int64
	// Kernel computes the rows that sel names of a whole vector, if there is such a form of it: for arithmetic on INT and
	// FLOAT, mostly. Rows with a NULL argument are left out of sel before, unless NullArgs is set.
	Kernel func(c *Context, sel []int32, args []*types.Vec, out *types.Vec) error
}

// Context is what evaluation may ask for: the session's settings, the transaction's time, and,
// through Session, whatever lies outside the expression.
type Context struct {
	Settings *Settings
	// Args are the values of placeholders: $1 first.
	Args []types.Datum
	// TxnStart and StatementStart are in microseconds since 1970 UTC, of the transaction's timestamp.
	TxnStart, StatementStart int64
	Session                  Session
	// Outer holds the columns of outer queries while a correlated subquery runs.
	Outer map[Col]types.Datum
	// Pacer, if not nil, lets long calls yield and be canceled.
	Pacer *Pacer

	memo map[string]any
}

// maxMemo is how many things Memo keeps.
const maxMemo = 256

// Memo returns what make returned when it was first called with this key: functions keep what takes long to make of a constant
// argument, such as regular expressions and time zones. The context may be nil.
func (c *Context) Memo(key string, make func() (any, error)) (any, error) {
	if c == nil {
		return make()
	}
	if v, ok := c.memo[key]; ok {
		return v, nil
	}
	v, err := make()
	if err != nil {
		return nil, err
	}
	if c.memo == nil || len(c.memo) >= maxMemo {
		c.memo = map[string]any{}
	}
	c.memo[key] = v
	return v, nil
}

// Format is the part of the settings that text forms depend on; nil if there are no settings.
func (c *Context) Format() *types.Format {
	if c == nil || c.Settings == nil {
		return nil
	}
	return &c.Settings.Format
}

// Settings are session variables that change what expressions mean.
type Settings struct {
	types.Format
	IntegerDivision bool // 7 / 2 = 3, as in PostgreSQL; else 3.5
	User            string
	Database        string
	SearchPath      []string
	Region          string // where the gateway is; "" if it does not say
	Replica         bool   // session_replication_role is replica: foreign keys and ordinary triggers are off
	// Pinned is set if these are the settings of a stored expression, and not those of the session.
	Pinned bool
}

// DefaultSettings returns the settings of a new session.
func DefaultSettings() *Settings {
	return &Settings{Format: types.DefaultFormat(), User: "root", Database: "defaultdb", SearchPath: []string{"public"}}
}

// Zone is a time zone.
type Zone = types.Zone

// Session is the outside of expressions. Package conn implements it; in tests it may be nil,
// and functions that need it fail with 0A000.
type Session interface {
	// Random returns 64 random bits of the connection's own stream.
	Random() uint64
	// ClockMicros is the gateway's clock, for clock_timestamp().
	ClockMicros() int64
	// Sequence calls nextval, currval, setval and lastval, by name. "next_identity" is nextval for an
	// identity column.
	Sequence(function string, args []types.Datum) (types.Datum, error)
	// Catalog answers functions that look into the catalog: "has_table_privilege", "pg_get_expr", "to_regclass",
	// "format_type", "obj_description" and the like.
	Catalog(function string, args []types.Datum) (types.Datum, error)
	// Setting reads and, if value is not nil, sets a session variable: current_setting, set_config.
	Setting(name string, value *string, local bool) (string, error)
	// Subquery runs a plan.Subplan with the outer columns of c.
	Subquery(c *Context, q *Subquery) (types.Datum, error)
	// Sleep is pg_sleep.
	Sleep(seconds float64) error
}

// Aggregate is an aggregate function for one list of argument types.
type Aggregate struct {
	Name     string
	Params   []*types.Type
	Returns  func(args []*types.Type) *types.Type
	NullArgs bool // sees NULL arguments (array_agg, count of rows); else rows with NULL are skipped
	// New begins a group.
	New func(c *Context) State
	// Distribution: the aggregates that parts compute near the data, and the one that merges their results; empty if it cannot be divided.
	Partial []string
	Final   string
	// UserDefined is set for the result of CREATE AGGREGATE, which may have any value for no rows.
	UserDefined bool
}

// Result returns the result of one of the aggregate's states, paced by the state's size. After an
// error the state must not be used.
func (a *Aggregate) Result(c *Context, s State) (types.Datum, error) {
	if a.UserDefined || s.Bytes() < minWork {
		return s.Result()
	}
	return Compute(c, s.Bytes(), nil, func(*Context, []types.Datum) (types.Datum, error) { return s.Result() })
}

// State is an aggregate of one group under way.
type State interface {
	Add(args []types.Datum) error
	Result() (types.Datum, error)
	// Bytes is what the state holds in memory beyond a fixed size: of array_agg and string_agg.
	Bytes() int64
}

// WindowFunc is a function that needs its whole partition: rank, lag, first_value and the like. Aggregates serve as window functions too.
type WindowFunc struct {
	Name    string
	Params  []*types.Type
	Returns func(args []*types.Type) *types.Type
	// Eval computes the result for the row at Frame.Row.
	Eval func(c *Context, f *Frame) (types.Datum, error)
}

// Frame is what a window function sees: its partition in order, and the current row's frame and peers.
type Frame struct {
	Rows               int                            // in the partition
	Row                int                            // the current one, from 0 on
	Start, End         int                            // the frame: [Start, End)
	PeerStart, PeerEnd int                            // rows that are equal by ORDER BY
	PeerGroup          int                            // number of the peer group, from 0 on
	Arg                func(row, arg int) types.Datum // argument arg of row
	Args               int                            // how many arguments the call has
	Excluded           func(row int) bool             // by EXCLUDE; nil: none
}

// SetFunc is a function that returns rows: generate_series, unnest and the like.
type SetFunc struct {
	Name     string
	Params   []*types.Type
	Variadic bool
	Columns  func(args []*types.Type) (names []string, cols []*types.Type)
	// Start begins; the function it returns gives the next row, or nil at the end.
	Start    func(c *Context, args []types.Datum) (next func() ([]types.Datum, error), err error)
	NullArgs bool // called with NULL arguments; else no rows
	Volatile bool // it may have side effects, so it must be called exactly once for each input row
}
