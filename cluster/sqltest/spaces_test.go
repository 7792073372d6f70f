package sqltest_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
	kvworkloads "simulacrum/workloads/kv"
)

// These tests derive the axes of spaces from the code. A change that adds a method, a request, an
// expression or an operator has to add a generator for it, or the reason why it needs none.

// inspectPackage calls visit with each node of the files of a package, without its tests.
func inspectPackage(t *testing.T, dir string, visit func(ast.Node)) {
	files, _ := filepath.Glob(filepath.Join("../..", dir, "*.go"))
	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool { visit(n); return true })
	}
}

// classify fails unless name is a value of the axis, or known maps it to one or to "no: reason".
func classify(t *testing.T, axis space.Axis, known map[string]string, name string) {
	t.Helper()
	if value := known[name]; !slices.Contains(axis.Values, name) && !slices.Contains(axis.Values, value) && !strings.HasPrefix(value, "no: ") {
		t.Errorf("%s has no value on the axis %q: add a generator for it, or list why it needs none", name, axis.Name)
	}
}

func TestCallsCoverTheAPI(t *testing.T) {
	const getter, shorthand, local = "no: it sends nothing", "batch", "no: only a gateway can call it; SQL statements do"
	byCall, byBatch := kvworkloads.CallSpaces(false)
	methods := map[string]string{
		"Batch": "batch", "Commit": "commit", "CommitWith": "commit", "Savepoint": "savepoint", "RollbackTo": "rollback to savepoint",
		"Restart": "restart", "Rollback": "rollback", "FixTimestamp": "fix timestamp", "SetPriority": "set priority",
		"SetWaitPolicy": "set no wait", "SetDeadline": "set deadline",
		"Get": shorthand, "GetLocked": shorthand, "Put": shorthand, "CPut": shorthand, "CPutAbsent": shorthand, "InitPut": shorthand,
		"Inc": shorthand, "Del": shorthand, "DelRange": shorthand, "Scan": shorthand, "ScanLocked": shorthand, "ReverseScan": shorthand,
		"Along": shorthand, "EndWithRead": "commit",
		"Txn": getter, "Room": getter, "ReadTimestamp": getter, "CommitTimestamp": getter, "OnCommit": getter, "BeforeCommit": getter,
		"EnsureSnapshot": local, "NextStatement": local, "ReadLatest": local, "SetDeadlockTimeout": local, "WaitsFor": local, "WriteRecordFirst": local,
		"Step": local, "Snapshot": local, "SaveStep": local, "Release": local, "BePatient": local, "Leaf": local, "Join": local, "CommitTrigger": "no: only stores send triggers",
	}
	for m := range reflect.TypeFor[*kv.TxnHandle]().Methods() {
		classify(t, byCall.Axes[1], methods, m.Name)
	}
	const internal = "no: the coordinator refuses it from clients"
	requests := map[string]string{"EndTxn": "no: it is the call commit", "Counter": "no: only sequences send it", "Backfill": "no: only schema changes send it",
		"QueryWaiters": "no: clients do not send it, and it reads no data"}
	for _, name := range strings.Fields("Refresh RefreshRange QueryIntent QueryTxn PushTxn RecoverTxn HeartbeatTxn ResolveIntent ResolveIntentRange GC ClearRange") {
		requests[name] = internal
	}
	for m := kv.Get; m.String() != "Unknown"; m++ {
		if !m.Admin() {
			classify(t, byBatch.Axes[2], requests, m.String())
		}
	}
}

func TestAccessSpaceCoversTheOptimizer(t *testing.T) {
	axes := cluster.AccessSpace().Axes
	operators, indexes, conditions := axes[0], axes[1], axes[2]
	for _, operator := range operators.Values {
		for _, form := range conditions.Values {
			if !smith.CanAccess(operator, form) {
				t.Fatalf("smith cannot generate %q with the condition %q", operator, form)
			}
		}
	}
	expressions := map[string]string{"Compare": "=", "Const": "no: it is folded", "And": "no: its arguments are the conditions",
		"Array": "no: it is not boolean", "Tuple": "no: it is not boolean", "Program": "no: it is a compiled expression"}
	inspectPackage(t, "db/sql/internal/scalar", func(n ast.Node) {
		if f, ok := n.(*ast.FuncDecl); ok && f.Name.Name == "Type" && f.Recv != nil {
			if receiver, ok := f.Recv.List[0].Type.(*ast.StarExpr); ok && ast.IsExported(receiver.X.(*ast.Ident).Name) {
				classify(t, conditions, expressions, receiver.X.(*ast.Ident).Name)
			}
		}
	})
	readers := map[string]string{"Scan": "full scan", "IndexJoin": "index join", "LookupJoin": "inner lookup", "VirtualScan": "no: it has no index",
		"LockTarget": "no: it always reads one row by its primary key"}
	inspectPackage(t, "db/sql/plan", func(n ast.Node) {
		if spec, ok := n.(*ast.TypeSpec); ok {
			s, ok := spec.Type.(*ast.StructType)
			if ok && slices.ContainsFunc(s.Fields.List, func(f *ast.Field) bool { return len(f.Names) > 0 && f.Names[0].Name == "Fetch" }) {
				classify(t, operators, readers, spec.Name.Name)
			}
		}
	})
	const unread = "no: the optimizer does not choose by it"
	flags := map[string]string{"Unique": "unique", "Inverted": "inverted", "Constraint": unread, "Backfilled": unread, "Copy": unread, "Automatic": unread, "Invalid": unread, "NullsNotDistinct": "unique"}
	for f := range reflect.TypeFor[catalog.Index]().Fields() {
		if f.Type.Kind() == reflect.Bool {
			classify(t, indexes, flags, f.Name)
		}
	}
}

// wrongAlternative loses a row under the third alternative of each statement.
type wrongAlternative struct {
	queries.Client
	active bool
}

func (c *wrongAlternative) Exec(sql string) (queries.Answer, error) {
	if strings.HasPrefix(sql, "SET optimizer_alternative") {
		c.active = strings.HasSuffix(sql, "= 3")
	}
	a, err := c.Client.Exec(sql)
	if c.active && len(a.Rows) > 0 {
		a.Rows = a.Rows[1:]
	}
	return a, err
}

func TestAlternativesInMemory(t *testing.T) {
	soak.Slow(t)
	g, spaces := inMemory(t), &space.Set{}
	g.Alternatives = &queries.Alternatives{Space: cluster.AccessSpace()}
	g.Alternatives.Counter, g.Generator.MaxRows, g.Generator.Regions = spaces.Counter(g.Alternatives.Space), 12, []string{"east", "west"}
	if found, _, err := g.Run(); found != nil || err != nil {
		t.Fatalf("%v\n%v", err, found)
	}
	if plans, cells := g.Alternatives.Executed, len(spaces.Counts()[0].Visits); plans < 200 || cells < 100 {
		t.Errorf("%d plans filled %d cells", plans, cells)
	}
	g.Open = func() (queries.Client, error) {
		c, err := openMemoryDatabase()
		return &wrongAlternative{Client: c}, err
	}
	if found, _, _ := g.Run(); found == nil || !strings.Contains(found.String(), "SET optimizer_alternative = 3") {
		t.Errorf("the finding does not name the wrong alternative: %v", found)
	}
}
