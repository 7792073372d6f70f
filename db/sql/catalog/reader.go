package catalog

import "simulacrum/db/sql/tree"

// Reader finds descriptors as a transaction sees them. Errors are of type *sqlstate.Error.
type Reader interface {
	// Table resolves a name by the session's database and search path: 42P01 if there is none.
	Table(name tree.TableName) (*Table, error)
	// TableByID returns a table that another descriptor names.
	TableByID(id ID) (*Table, error)
	// Type resolves a user's type: 42704 if there is none.
	Type(schema, name string) (*Enum, error)
	TypeByID(id ID) (*Enum, error)
	// FullName is the table's name with its database and schema.
	FullName(t *Table) tree.TableName
	// Statistics of a table, or nil.
	Statistics(t *Table) *Statistics
	// Check fails with 42501 if the session's user lacks the privilege.
	Check(t *Table, p Privileges) error
	// PrimaryRegion returns the primary region of the database that holds a table.
	PrimaryRegion(t *Table) string
}

// Privileges is a set of them.
type Privileges uint32

// The privileges.
const (
	Select Privileges = 1 << iota
	Insert
	Update
	Delete
	Truncate
	References
	Trigger
	Create
	Connect
	Temporary
	Usage
	Drop
	ZoneConfig
	Granting            // to pass on every privilege on the thing
	All      Privileges = 1<<iota - 1
)

// Statistics describe a table's contents at some moment.
type Statistics struct {
	Rows    int64
	Columns []ColumnStatistics // the newest of each column or set of columns
	At      int64              // microseconds since 1970
	Earlier []ColumnStatistics `json:",omitempty"` // automatic ones that newer ones have replaced, the oldest first and without histograms: the optimizer does not read them
}

// ColumnStatistics describe a column, or several together.
type ColumnStatistics struct {
	Name     string // of CREATE STATISTICS
	At       int64  // when they were made, in microseconds since 1970; 0: with the table's
	Rows     int64  // of the table then
	Columns  []ColumnID
	Distinct int64
	Nulls    int64
	AvgSize  int64    // bytes
	Buckets  []Bucket // of one column: equi-depth
}

// Bucket is a part of a histogram: values up to and including Upper.
type Bucket struct {
	Upper        []byte // as row.EncodeKey made it, ascending
	Equal        int64  // rows with the value Upper
	Less         int64  // rows above the bucket before and below Upper
	DistinctLess int64
}
