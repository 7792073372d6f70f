package privileges

import (
	"cmp"
	"reflect"

	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// declaration describes what one kind of statement needs.
type declaration struct {
	kind  reflect.Type
	needs string
	// check tests the conditions that the statement's own code does not. It may be nil.
	check func(checker, tree.Statement) error
}

func needs[S tree.Statement](what string) declaration {
	return declaration{kind: reflect.TypeFor[S](), needs: what}
}

func checked[S tree.Statement](what string, check func(checker, S) error) declaration {
	d := needs[S](what)
	d.check = func(c checker, s tree.Statement) error { return check(c, s.(S)) }
	return d
}

const (
	nothing = "no privilege"
	inner   = "what its statements need"
	owner   = "ownership"
	create  = "CREATE on the schema"
)

// declarations has every kind of statement. CockroachDB's CREATE and DROP on a table can stand in for
// ownership; see lookup.Catalog.CheckAlter.
var declarations = []declaration{
	needs[*tree.Begin](nothing),
	needs[*tree.Commit](nothing),
	needs[*tree.Rollback](nothing),
	needs[*tree.Savepoint](nothing),
	needs[*tree.Release](nothing),
	needs[*tree.SetTransaction](nothing),
	needs[*tree.SetConstraints](nothing),
	needs[*tree.Deallocate](nothing),
	needs[*tree.Discard](nothing),
	needs[*tree.Listen](nothing),
	needs[*tree.Unlisten](nothing),
	needs[*tree.Notify](nothing),
	needs[*tree.Fetch](nothing),
	needs[*tree.CloseCursor](nothing),
	needs[*tree.Unsupported](nothing),

	needs[*tree.Prepare](inner),
	needs[*tree.Execute](inner),
	needs[*tree.Explain](inner),
	needs[*tree.DeclareCursor](inner),
	needs[*tree.Do](inner),

	needs[*tree.Select]("SELECT on the columns that it reads, UPDATE to lock rows, and EXECUTE on its functions"),
	needs[*tree.Insert]("INSERT on its columns, UPDATE on those that a conflict sets, and SELECT on those that it reads"),
	needs[*tree.Update]("UPDATE on its columns, and SELECT"),
	needs[*tree.Delete]("DELETE and SELECT"),
	needs[*tree.Call]("EXECUTE"),
	needs[*tree.Copy]("what SELECT or INSERT needs"),
	needs[*tree.Truncate]("TRUNCATE, and ownership of the sequences that it restarts"),
	needs[*tree.Lock]("SELECT, or a privilege to write for stronger modes; the same for the owners of views"),
	needs[*tree.Set]("membership for a role, CONNECT for a database, and an admin for cluster settings and restricted variables"),
	needs[*tree.Show]("SELECT without policies for keys and statistics, and an admin for the cluster and other users"),
	needs[*tree.Cancel]("the user of the job or session"),
	needs[*tree.Vacuum]("SELECT to analyze"),
	checked[*tree.CreateStats]("SELECT", checker.createStats),
	needs[*tree.Reindex](owner),
	needs[*tree.Refresh](owner),
	checked[*tree.Tuning]("what the statement needs in PostgreSQL", checker.tuning),
	needs[*tree.ConfigureZone]("ZONECONFIG"),
	needs[*tree.CreateDatabase]("CREATEDB, and membership in the owner"),
	needs[*tree.CreateSchema]("CREATE on the database, and membership in the owner"),
	checked[*tree.CreateTable]("CREATE on the schema, SELECT for LIKE, REFERENCES for foreign keys, and ownership of parents", checker.createTable),
	checked[*tree.CreateView]("CREATE on the schema, what its query needs, and ownership to replace it", checker.createView),
	checked[*tree.CreateIndex]("ownership of the table, and CREATE on the schema", checker.createIndex),
	checked[*tree.CreateSequence]("CREATE on the schema, and ownership of the table of OWNED BY", checker.createSequence),
	needs[*tree.CreateType](create),
	needs[*tree.CreateComposite](create),
	needs[*tree.CreateDomain](create),
	needs[*tree.CreateRange](create),
	needs[*tree.CreateCollation](create),
	needs[*tree.CreateAggregate](create),
	needs[*tree.CreateRoutine]("CREATE on the schema, ownership to replace it, and an admin for LEAKPROOF"),
	needs[*tree.CreateOperator]("CREATE on the schema, and ownership of one of its user-defined types"),
	needs[*tree.CreateCast]("CREATE on the schema, and ownership of one of its user-defined types"),
	checked[*tree.CreateExtension]("CREATE on the database and the schema", checker.createExtension),
	checked[*tree.CreateTrigger]("TRIGGER on its tables, and EXECUTE on the function", checker.createTrigger),
	needs[*tree.CreateRole]("CREATEROLE, except for one's own password and defaults; an admin for powerful roles"),
	checked[*tree.AlterTable]("ownership, also of the descendants that it changes", checker.alterTable),
	checked[*tree.AlterDatabase]("ownership, and CREATEDB for a new name or owner", checker.alterDatabase),
	checked[*tree.AlterSchema]("ownership, and CREATE on the database", checker.alterSchema),
	needs[*tree.AlterCollation](owner),
	needs[*tree.AlterType](owner),
	needs[*tree.AlterComposite](owner),
	needs[*tree.AlterDomain](owner),
	needs[*tree.AlterRoutine](owner),
	needs[*tree.DropRoutine](owner),
	needs[*tree.DropTrigger](owner),
	needs[*tree.RenameTrigger](owner),
	needs[*tree.DefinePolicy](owner),
	needs[*tree.DropPolicy](owner),
	checked[*tree.CommentOn](owner, checker.comment),
	needs[*tree.Drop]("ownership, or CREATEROLE for a role"),
	checked[*tree.Grant]("ownership or the grant option, or ADMIN OPTION for a role", checker.grant),
	needs[*tree.AlterDefaultPrivileges]("membership in the creating role"),
}

func declarationOf(s tree.Statement) (declaration, error) {
	kind := reflect.TypeOf(s)
	for i := range declarations {
		if declarations[i].kind == kind {
			return declarations[i], nil
		}
	}
	return declaration{}, sqlstate.New(sqlstate.FeatureNotSupported, "this statement is not supported yet").At(s.Position())
}

// CheckDeclared fails for a kind of statement that has no declaration.
func CheckDeclared(s tree.Statement) error {
	_, err := declarationOf(s)
	return err
}

// checker checks the statements of a user who is no admin.
type checker struct {
	cat  *lookup.Catalog
	user lookup.Principal
}

// Check fails if the session's user may not use a name in a statement, or fails the check of its declaration.
func Check(cat *lookup.Catalog, s tree.Statement) error {
	if cat.IsAdmin(cat.Session.User) {
		return nil
	}
	d, err := declarationOf(s)
	if err != nil {
		return err
	}
	c := checker{cat, cat.Principal(cat.Session.User)}
	created := createdName(s)
	err = walk(reflect.ValueOf(s), func(n tree.Node) error {
		if n == tree.Node(created) && created.Catalog == "" {
			return nil // CREATE on the schema suffices
		}
		return cmp.Or(c.names(n), c.definedTypes(n))
	})
	if err != nil || d.check == nil {
		return err
	}
	return d.check(c, s)
}
