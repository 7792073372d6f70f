package tree

// Statement is anything that ends with a semicolon.
type Statement interface{ Position() int }

type (
	// Insert is INSERT or UPSERT.
	Insert struct {
		Pos
		With       *With
		Upsert     bool
		Table      TableName
		Alias      string
		Columns    []string
		Overriding string  // whose values for identity columns give way: "SYSTEM", "USER", or ""
		Source     *Select // nil: DEFAULT VALUES
		OnConflict *OnConflict
		Returning  []SelectItem // nil: none; RETURNING NOTHING is none as well
	}
	// OnConflict is ON CONFLICT ... DO NOTHING or DO UPDATE.
	OnConflict struct {
		Pos
		Columns    []Expr // *ColumnRef, or expressions of an expression index
		Predicate  Expr
		Constraint string
		Update     []*Assignment // nil: DO NOTHING
		Where      Expr
	}
	// Assignment is a = x, or (a, b) = (x, y) or (a, b) = (SELECT ...).
	Assignment struct {
		Pos
		Columns []string
		X       Expr // for several columns: a *Row or *Subquery
		// Subscripts select the part of a single column that is assigned, as in a[1][2] = x. Their X is nil.
		Subscripts []*Subscript
		// Fields select the field that is assigned, as in a.b.c = x. They are not combined with Subscripts.
		Fields []string
	}
	// Update is UPDATE ... SET ... [FROM ...].
	Update struct {
		Pos
		With      *With
		Table     TableRef
		Backfill  bool // a schema change runs the statement, so it fires no triggers
		Set       []*Assignment
		From      []TableExpr
		Where     Expr
		OrderBy   []*Order
		Limit     Expr
		Returning []SelectItem
	}
	// Delete is DELETE FROM ... [USING ...].
	Delete struct {
		Pos
		With      *With
		Table     TableRef
		Using     []TableExpr
		Where     Expr
		OrderBy   []*Order
		Limit     Expr
		Returning []SelectItem
	}
	// Truncate is TRUNCATE [TABLE] a, b [CASCADE].
	Truncate struct {
		Pos
		Tables  []TableName
		Cascade bool
		Restart bool // RESTART IDENTITY
	}

	// CreateDatabase is CREATE DATABASE.
	CreateDatabase struct {
		Pos
		IfNotExists bool
		Name        string
		Options     []Option // ENCODING, TEMPLATE, LC_COLLATE, ..., OWNER
		Regions     *Regions
	}
	// Regions is what CREATE and ALTER DATABASE say of regions.
	Regions struct {
		Primary string
		Names   []string
		Survive string // "", "ZONE", "REGION"
		// Placement is "RESTRICTED", "DEFAULT" or "".
		Placement string
	}
	// CreateSchema is CREATE SCHEMA.
	CreateSchema struct {
		Pos
		IfNotExists bool
		Name        string
		Catalog     string
		Owner       string // AUTHORIZATION
	}
	// CreateTable is CREATE TABLE, and CREATE TABLE AS if Source is set.
	CreateTable struct {
		Pos
		IfNotExists bool
		Temporary   bool
		Name        TableName
		Columns     []*ColumnDef
		Indexes     []*IndexDef
		Constraints []*ConstraintDef
		Families    []FamilyDef
		Like        []*LikeDef
		Source      *Select
		ColumnNames []string // CREATE TABLE t (a, b) AS ...
		NoData      bool
		Options     []Option // WITH (fillfactor = 100)
		Locality    *Locality
		OnCommit    string // of a temporary table: "DROP", or "", which keeps it
		Partition   *Raw   // CockroachDB's PARTITION BY, kept as text
		Interleave  *Interleave
		Parents     []TableName // of INHERITS, or of PARTITION OF if Bound is set
		Bound       *PartitionBound
		PartitionBy *PartitionBy
	}
	// Interleave is INTERLEAVE IN PARENT t (columns): accepted and shown, without effect on storage.
	Interleave struct {
		Parent  TableName
		Columns []string
	}
	// LikeDef is LIKE table [INCLUDING ...].
	LikeDef struct {
		Pos
		Table   TableName
		Options []string // "INCLUDING ALL", "EXCLUDING INDEXES"
		After   int      // the number of column definitions before it
	}
	// FamilyDef is FAMILY name (columns): accepted and shown, without effect on storage.
	FamilyDef struct {
		Name    string
		Columns []string
	}
	// Raw is a part of a statement that is recognized, and refused later by its name.
	Raw struct {
		Pos
		What string // "PARTITION BY", "INTERLEAVE IN PARENT"
		Text string
	}
	// Locality is REGIONAL BY TABLE [IN r], REGIONAL BY ROW [AS c] or GLOBAL.
	Locality struct {
		Kind   string // "TABLE", "ROW", "GLOBAL"
		Region string
		Column string
	}
	// Option is name = value or name value.
	Option struct {
		Name  string
		Value string
	}
	// ColumnDef is a column of CREATE TABLE or ADD COLUMN. Constraints written behind the column that concern several columns or
	// need a name (UNIQUE, PRIMARY KEY, CHECK, REFERENCES) are in Constraints, with Columns set to this column.
	ColumnDef struct {
		Pos
		Name        string
		Type        *TypeName // nil in CREATE TABLE AS with constraints
		NotNull     bool
		Null        bool // NULL was written
		Default     Expr
		Computed    Expr // AS (x) STORED or VIRTUAL, GENERATED ALWAYS AS (x) STORED
		Virtual     bool
		Identity    string // "", "ALWAYS", "BY DEFAULT"
		IdentityOpt *SequenceOptions
		OnUpdate    Expr
		Hidden      bool // NOT VISIBLE
		Family      string
		Constraints []*ConstraintDef
	}
	// ConstraintDef is a constraint. Kind is "PRIMARY KEY", "UNIQUE", "CHECK" or "FOREIGN KEY".
	ConstraintDef struct {
		Pos
		Name       string
		Kind       string
		Columns    []IndexElem // of PRIMARY KEY and UNIQUE; of FOREIGN KEY by Name alone
		Storing    []string
		Check      Expr
		Predicate  Expr // UNIQUE ... WHERE
		Ref        *Reference
		NoIndex    bool // UNIQUE WITHOUT INDEX
		NotValid   bool
		NoInherit  bool   // of CHECK
		Deferrable string // "", "DEFERRABLE", "INITIALLY DEFERRED"
		UsingIndex string // ALTER TABLE ... ADD CONSTRAINT ... USING INDEX

		NullsNotDistinct bool   // of UNIQUE
		Method           string // of EXCLUDE
		Buckets          int    // of USING HASH; 0 without it
	}
	// Reference is REFERENCES table (columns) ...
	Reference struct {
		Table    TableName
		Columns  []string
		Match    string // "", "FULL", "SIMPLE", "PARTIAL"
		OnDelete string // "", "NO ACTION", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"
		OnUpdate string
		// SetColumns are the columns after ON DELETE SET NULL or SET DEFAULT.
		SetColumns []string
	}
	// IndexDef is INDEX or UNIQUE INDEX within CREATE TABLE.
	IndexDef struct {
		Pos
		Name      string
		Unique    bool
		Inverted  bool
		Columns   []IndexElem
		Storing   []string
		Predicate Expr
		Options   []Option
		Raw       *Raw

		NullsNotDistinct bool
		AccessMethod     string // set from the enclosing statement when it runs
		Buckets          int    // of USING HASH; 0 without it
	}
	// IndexElem is a column or expression of an index.
	IndexElem struct {
		Pos
		Name    string // of a column, or "" with X
		X       Expr
		Desc    bool
		Nulls   string // "", "FIRST", "LAST"
		OpClass string
		// Parameters are those of OpClass, as in siglen='32'.
		Parameters string
		Operator   string // of an EXCLUDE constraint
	}
	// CreateIndex is CREATE INDEX.
	CreateIndex struct {
		Pos
		IndexDef
		Table        TableName
		IfNotExists  bool
		Concurrently bool
		Method       string // USING btree, gin, hash
	}
	// CreateView is CREATE VIEW.
	CreateView struct {
		Pos
		IfNotExists  bool
		Replace      bool
		Temporary    bool
		Materialized bool
		Name         TableName
		Columns      []string
		Query        *Select
		Text         string   // of the query, as written
		Options      []Option // WITH CHECK OPTION is check_option
		NoData       bool
	}
	// Refresh is REFRESH MATERIALIZED VIEW.
	Refresh struct {
		Pos
		Name   TableName
		NoData bool
		// Concurrently needs a populated view with a unique index.
		Concurrently bool
	}
	// CreateSequence is CREATE SEQUENCE.
	CreateSequence struct {
		Pos
		IfNotExists bool
		Temporary   bool
		Name        TableName
		Options     SequenceOptions
	}
	// SequenceOptions are nil where they were not said.
	SequenceOptions struct {
		As        *TypeName
		Increment *int64
		MinValue  *int64
		MaxValue  *int64
		NoMin     bool
		NoMax     bool
		Start     *int64
		Restart   *int64
		RestartIt bool // RESTART without a value
		Cache     *int64
		Cycle     *bool
		OwnedBy   []string   // table, column; "none" alone
		Name      *TableName // SEQUENCE NAME of an identity column
		Virtual   bool
	}
	// CreateType is CREATE TYPE ... AS ENUM.
	CreateType struct {
		Pos
		IfNotExists bool
		Name        TableName
		Labels      []string
	}
	// CreateRole is CREATE ROLE or USER; Alter makes it ALTER ROLE.
	CreateRole struct {
		Pos
		IfNotExists bool
		Alter       bool
		IfExists    bool
		User        bool // written as USER
		Name        string
		Options     []Option // LOGIN, NOLOGIN, PASSWORD, CREATEDB, ...
		Set         *Set     // ALTER ROLE ... SET or RESET
		Database    string   // IN DATABASE, before Set
		InRoles     []string // IN ROLE
		// The option "password" without a value is PASSWORD NULL, unless one of these is set.
		EmptyPassword bool
		PasswordParam int // n of PASSWORD $n
	}
	// CreateStats is CREATE STATISTICS name [ON columns] FROM table, and ANALYZE table.
	CreateStats struct {
		Pos
		Name    string
		Columns []string
		Table   TableName
		Analyze bool
		AsOf    Expr        // nil: as of now
		More    []TableName // of ANALYZE, after Table
		Options []Option
	}

	// Drop is DROP of anything by name. Kind is "TABLE", "VIEW", "MATERIALIZED VIEW", "SEQUENCE", "INDEX", "SCHEMA", "DATABASE", "TYPE", "ROLE", "USER".
	Drop struct {
		Pos
		Kind         string
		IfExists     bool
		Names        []TableName
		Indexes      []string // of INDEX: table@index has the table in Names and the index here; an index alone has its name in Names, and "" here
		Concurrently bool
		Behavior     string // "", "CASCADE", "RESTRICT"
	}
	// AlterTable is ALTER TABLE, and ALTER INDEX, VIEW and SEQUENCE where the command is the same. Kind says which was written.
	AlterTable struct {
		Pos
		Kind     string // "TABLE", "VIEW", "MATERIALIZED VIEW", "SEQUENCE", "INDEX"
		IfExists bool
		Name     TableName
		Index    string // of ALTER INDEX table@index
		Commands []AlterCommand
	}
	// AlterCommand is one command of ALTER TABLE: one of the types below.
	AlterCommand interface{ Position() int }

	// AddColumn is ADD COLUMN.
	AddColumn struct {
		Pos
		IfNotExists bool
		Column      *ColumnDef
	}
	// DropColumn is DROP COLUMN.
	DropColumn struct {
		Pos
		IfExists bool
		Name     string
		Behavior string
	}
	// AlterColumn is ALTER COLUMN. Action is "SET DEFAULT" (Value), "DROP DEFAULT", "SET NOT NULL", "DROP NOT NULL", "TYPE" (Type, Using),
	// "DROP STORED", "SET VISIBLE", "SET NOT VISIBLE", "SET ON UPDATE", "DROP ON UPDATE", "SET STATISTICS", "SET STORAGE", "SET OPTIONS",
	// "ADD IDENTITY" and "SET IDENTITY" (Identity, Sequence), "DROP IDENTITY" (IfExists).
	AlterColumn struct {
		Pos
		Name   string
		Action string
		Value  Expr
		Type   *TypeName
		Using  Expr

		Identity string // as in ColumnDef
		Sequence *SequenceOptions
		IfExists bool
	}
	// AddConstraint is ADD CONSTRAINT.
	AddConstraint struct {
		Pos
		IfNotExists bool
		Constraint  *ConstraintDef
	}
	// DropConstraint is DROP CONSTRAINT.
	DropConstraint struct {
		Pos
		IfExists bool
		Name     string
		Behavior string
	}
	// AlterConstraint is ALTER CONSTRAINT.
	AlterConstraint struct {
		Pos
		Name       string
		Deferrable string // as in ConstraintDef
	}
	// ValidateConstraint is VALIDATE CONSTRAINT.
	ValidateConstraint struct {
		Pos
		Name string
	}
	// Rename renames. What is "" for the thing itself, "COLUMN" or "CONSTRAINT".
	Rename struct {
		Pos
		What string
		From string
		To   string
		New  *TableName // for the thing itself: may have a schema in CockroachDB
	}
	// AlterPrimaryKey is ALTER PRIMARY KEY USING COLUMNS.
	AlterPrimaryKey struct {
		Pos
		Columns []IndexElem
		Sharded bool
		Buckets int // if Sharded
	}
	// SetSchema is SET SCHEMA.
	SetSchema struct {
		Pos
		Schema string
	}
	// SetLogged is SET LOGGED or SET UNLOGGED. Neither has an effect.
	SetLogged struct {
		Pos
		Logged bool
	}
	// SetOwner is OWNER TO.
	SetOwner struct {
		Pos
		Owner string
	}
	// SetLocality is SET LOCALITY.
	SetLocality struct {
		Pos
		Locality *Locality
	}
	// SetOptions is SET (...), RESET (...), and options of ALTER SEQUENCE (then Sequence is set).
	SetOptions struct {
		Pos
		Options  []Option
		Sequence *SequenceOptions
	}
	// SplitAt is SPLIT AT, or UNSPLIT AT or ALL. Rows is a query or VALUES.
	SplitAt struct {
		Pos
		Unsplit bool
		All     bool
		Rows    *Select
		Expires Expr
	}

	// AlterDatabase is ALTER DATABASE: of RENAME TO, OWNER TO and of regions.
	AlterDatabase struct {
		Pos
		Name       string
		Rename     string
		Owner      string
		AddRegion  string
		DropRegion string
		Primary    string
		Survive    string
		Placement  string // "RESTRICTED", "DEFAULT"
		Optional   bool   // ADD REGION IF NOT EXISTS, DROP REGION IF EXISTS
		Set        *Set
	}
	// AlterSchema is ALTER SCHEMA ... RENAME TO or OWNER TO.
	AlterSchema struct {
		Pos
		Name   TableName
		Rename string
		Owner  string
	}
	// AlterType is ALTER TYPE: ADD VALUE, RENAME VALUE, RENAME TO, SET SCHEMA, OWNER TO.
	AlterType struct {
		Pos
		Name        TableName
		Action      string
		Value       string
		New         string
		IfNotExists bool
		Before      string
		After       string
	}
	// CommentOn is COMMENT ON. Kind is "TABLE", "COLUMN", "DATABASE", "INDEX", "SCHEMA", "CONSTRAINT".
	CommentOn struct {
		Pos
		Kind  string
		Name  []string
		Index string // of INDEX table@index, where Name is the table
		Text  *string
		// Routine replaces Name for the kinds "FUNCTION", "PROCEDURE" and "ROUTINE".
		Routine *RoutineRef
	}
	// ConfigureZone is ALTER ... CONFIGURE ZONE, whose parts are kept as text.
	ConfigureZone struct {
		Pos
		Kind    string // "DATABASE", "TABLE", "INDEX", "RANGE", "PARTITION"
		Name    TableName
		Index   string // of PARTITION, the partition's name
		Of      string // of PARTITION: the index; "": all
		Options []Option
		Discard bool
	}

	// Grant is GRANT or REVOKE of privileges, or of roles if On is "".
	Grant struct {
		Pos
		Revoke     bool
		Privileges []string // upper case; "ALL"
		Roles      []string
		On         string      // "TABLE", "DATABASE", "SCHEMA", "SEQUENCE", "TYPE", "ALL TABLES IN SCHEMA", ...
		Names      []TableName // * as Table for all
		To         []string
		Option     bool // WITH GRANT OPTION, WITH ADMIN OPTION; of REVOKE: ... OPTION FOR
		// Routines replaces Names if On is "FUNCTION", "PROCEDURE" or "ROUTINE".
		Routines []*RoutineRef
		Columns  []ColumnPrivilege // in addition to Privileges
		Cascade  bool              // REVOKE also takes what the roles have passed on
		Restrict bool              // RESTRICT was written
	}

	// Begin is BEGIN or START TRANSACTION.
	Begin struct {
		Pos
		Modes Modes
	}
	// Modes are the modes of a transaction; empty where they were not said.
	Modes struct {
		Isolation  string // "SERIALIZABLE", ...
		Priority   string // "LOW", "NORMAL", "HIGH"
		ReadOnly   *bool
		AsOf       Expr
		Deferrable *bool
	}
	// Commit is COMMIT or END.
	Commit struct {
		Pos
		Chain bool // AND CHAIN
	}
	// Rollback is ROLLBACK or ABORT, to a savepoint if one is named.
	Rollback struct {
		Pos
		To    string
		Chain bool // AND CHAIN
	}
	// Savepoint is SAVEPOINT.
	Savepoint struct {
		Pos
		Name string
	}
	// Release is RELEASE SAVEPOINT.
	Release struct {
		Pos
		Name string
	}
	// SetTransaction is SET TRANSACTION, or SET SESSION CHARACTERISTICS AS TRANSACTION.
	SetTransaction struct {
		Pos
		Session bool
		Modes   Modes
	}

	// SetConstraints is SET CONSTRAINTS.
	SetConstraints struct {
		Pos
		Names    []TableName // of constraints, in the field Table; nil: ALL
		Deferred bool
	}
	// Set is SET, SET LOCAL, and RESET if Reset.
	Set struct {
		Pos
		Local   bool
		Cluster bool   // SET CLUSTER SETTING
		Reset   bool   // or SET x TO DEFAULT
		Name    string // lower case, with its dots; "all" of RESET ALL
		Values  []Expr // a name that is no keyword is a StrLit
	}
	// Show is every SHOW. What is upper case: "TABLES", "COLUMNS", "INDEXES", "CREATE", "RANGES", "DATABASES", "SCHEMAS", "CONSTRAINTS",
	// "GRANTS", "USERS", "ROLES", "SEQUENCES", "STATISTICS", "SESSIONS", "QUERIES", "JOBS", "ZONE", "KEYS", "TYPES", "ENUMS", "TRANSACTION STATUS", "SYNTAX", "LOCALITY", "REGIONS", ...; "" is a session variable, by Name.
	Show struct {
		Pos
		What    string
		Name    string
		Table   *TableName
		Index   string
		Names   []string // grantees and the like
		On      string   // what kind Table or Names is of, where a SHOW takes several
		Cluster bool
		Options []string    // "WITH COMMENT", "FOR GRANTEE", "ALL"
		Row     []Expr      // of SHOW RANGE ... FOR ROW
		More    []TableName // of SHOW GRANTS: the names after Table
	}
	// Explain is EXPLAIN.
	Explain struct {
		Pos
		Options   []string // upper case: "OPT", "VERBOSE", "TYPES", "DISTSQL", "ANALYZE", "CATALOG", ...
		Statement Statement
	}
	// Prepare is PREPARE name (types) AS statement.
	Prepare struct {
		Pos
		Name      string
		Types     []*TypeName
		Statement Statement
	}
	// Execute is EXECUTE name (values).
	Execute struct {
		Pos
		Name        string
		Args        []Expr
		DiscardRows bool
	}
	// Deallocate is DEALLOCATE; Name is "" for ALL.
	Deallocate struct {
		Pos
		Name string
	}
	// Discard is DISCARD ALL, PLANS, SEQUENCES, TEMP.
	Discard struct {
		Pos
		What string
	}
	// Listen is LISTEN.
	Listen struct {
		Pos
		Channel string
	}
	// Notify is NOTIFY.
	Notify struct {
		Pos
		Channel, Payload string
	}
	// Unlisten is UNLISTEN; Channel is "" for *.
	Unlisten struct {
		Pos
		Channel string
	}
	// DeclareCursor, Fetch and CloseCursor are SQL's cursors.
	DeclareCursor struct {
		Pos
		Name   string
		Hold   bool
		Scroll bool
		Binary bool
		Query  *Select
		// NoScroll is NO SCROLL. Without either option a cursor scrolls if that is cheap.
		NoScroll bool
	}
	// Fetch is FETCH or MOVE.
	Fetch struct {
		Pos
		Move      bool
		Direction string // "NEXT", "PRIOR", "FIRST", "LAST", "ABSOLUTE", "RELATIVE", "FORWARD", "BACKWARD"
		Count     int64
		All       bool
		Name      string
	}
	// CloseCursor is CLOSE; Name is "" for ALL.
	CloseCursor struct {
		Pos
		Name string
	}
	// Copy is COPY table (columns) FROM STDIN or TO STDOUT.
	Copy struct {
		Pos
		Table   TableName
		Columns []string
		Query   *Select
		To      bool
		File    string // what was written instead of STDIN or STDOUT
		Options []Option
	}
	// Vacuum is VACUUM: accepted, and nothing to do.
	Vacuum struct {
		Pos
		Analyze bool
		Tables  []TableName
	}
	// Reindex is REINDEX.
	Reindex struct {
		Pos
		Kind         string // "INDEX", "TABLE", "SCHEMA", "DATABASE" or "SYSTEM"
		Concurrently bool
		Name         TableName // the name of a schema or database is in Name.Table
	}
	// Lock is LOCK TABLE.
	Lock struct {
		Pos
		Tables []TableName
		Mode   string
		NoWait bool
	}
	// Unsupported is any statement that is recognized and not supported: the name is in the error.
	Unsupported struct {
		Pos
		What string
	}
	// Cancel is CANCEL QUERY, SESSION or JOB, or PAUSE JOB or RESUME JOB.
	Cancel struct {
		Pos
		Verb     string // "CANCEL", "PAUSE", "RESUME"
		What     string
		IfExists bool
		X        Expr
	}
)
