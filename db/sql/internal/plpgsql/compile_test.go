package plpgsql

import (
	"strings"
	"testing"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
)

// testCatalog has the built-in types and one table, t (a int8).
type testCatalog struct{}

func (testCatalog) Setting(string) string           { return "" }
func (testCatalog) Notice(*sqlstate.Error)          {}
func (testCatalog) TruncateNames(sql string) string { return sql }

func (testCatalog) Type(name *tree.TypeName) (*types.Type, error) {
	if t := types.Named(name.Name[0]); t != nil {
		return t, nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedObject, "no such type")
}

func (testCatalog) RowType(name *tree.TableName) (*types.Type, error) {
	if name.Table != "t" {
		return nil, sqlstate.New(sqlstate.UndefinedTable, "no such table")
	}
	return types.TupleOf([]*types.Type{types.IntType}, []string{"a"}), nil
}

// validBodies compile as a function of one parameter, p, that returns a set of integers.
var validBodies = []string{
	`#variable_conflict use_column <<l>> DECLARE x CONSTANT t.a%TYPE NOT NULL := 1; r t%ROWTYPE; y ALIAS FOR $1; s text COLLATE "C"; BEGIN r.a := l.x; END l`,
	`DECLARE c SCROLL CURSOR (m int, n int) FOR SELECT m + n; BEGIN OPEN c(n := 1, m := 2); FETCH ABSOLUTE 2 FROM c INTO p; MOVE FORWARD ALL IN c; CLOSE c;
		FOR r IN c(1, 2) LOOP DELETE FROM t WHERE CURRENT OF c; END LOOP; END`,
	`DECLARE c refcursor; r record; BEGIN OPEN c NO SCROLL FOR EXECUTE 'x' USING 1, 2; SELECT * INTO STRICT r FROM t; INSERT INTO t VALUES (r.*) RETURNING a INTO p; END`,
	`BEGIN <<l>> FOR i IN REVERSE 3..1 BY 2 LOOP WHILE p > 0 LOOP CONTINUE l WHEN i = 1; EXIT; END LOOP; END LOOP l; FOREACH p SLICE 1 IN ARRAY p LOOP END LOOP; END`,
	`BEGIN IF p THEN NULL; ELSIF p THEN p[1][2:].x = 1; ELSE CASE p WHEN 1, 2 THEN RETURN NEXT 1; ELSE RETURN QUERY EXECUTE 'x'; END CASE; END IF; RETURN; END`,
	`BEGIN ASSERT p, 'x'; RAISE NOTICE '% %%', p USING HINT = 'h'; EXCEPTION WHEN SQLSTATE '22012' OR others THEN GET STACKED DIAGNOSTICS p = MESSAGE_TEXT; RAISE; END`,
	`BEGIN EXECUTE 'x' INTO p USING 1; PERFORM 1; CALL q(p, n => p); DO 'x'; COMMIT AND NO CHAIN; FOR p IN SELECT a FROM t LOOP ROLLBACK; END LOOP; END`,
}

func compileBody(kind Kind, body string) error {
	_, err := Compile(testCatalog{}, Definition{Kind: kind, Name: "f", Params: []Param{{Name: "p", Type: types.IntType, In: true}},
		Returns: types.IntType, Set: kind == KindFunction, Validate: true, Body: body})
	return err
}

func checkNoInternalError(t *testing.T, kind Kind, body string) {
	if err := compileBody(kind, body); err != nil && sqlstate.CodeOf(err) == sqlstate.Internal {
		t.Errorf("%s: %v", body, err)
	}
}

// FuzzCompile checks that any text compiles or fails with a SQL error.
func FuzzCompile(f *testing.F) {
	for _, body := range validBodies {
		f.Add(uint8(KindFunction), body)
	}
	f.Fuzz(func(t *testing.T, kind uint8, body string) { checkNoInternalError(t, Kind(kind)%(KindInline+1), body) })
}

// TestCompileDamagedBodies cuts each body at each byte, and removes each of its words.
func TestCompileDamagedBodies(t *testing.T) {
	for _, body := range validBodies {
		if err := compileBody(KindFunction, body); err != nil {
			t.Errorf("%s: %v", body, err)
		}
		for i := range strings.LastIndex(body, "END") {
			if compileBody(KindFunction, body[:i]) == nil {
				t.Errorf("an unfinished body compiles: %s", body[:i])
			}
		}
		words := strings.Fields(body)
		for i := range words {
			checkNoInternalError(t, KindFunction, strings.Join(words[:i], " ")+" "+strings.Join(words[i+1:], " "))
		}
	}
}

func TestMaxNesting(t *testing.T) {
	soak.Slow(t)
	nested := func(n int) string { return strings.Repeat("BEGIN ", n) + strings.Repeat("END; ", n) }
	if err := compileBody(KindInline, nested(MaxNesting)); err != nil {
		t.Error(err)
	}
	for _, n := range []int{MaxNesting + 1, 100_000} {
		if err := compileBody(KindInline, nested(n)); err == nil || sqlstate.CodeOf(err) != sqlstate.StatementTooComplex {
			t.Errorf("%d levels: %v", n, err)
		}
	}
}

func TestRecoverable(t *testing.T) {
	for code, want := range map[sqlstate.Code]bool{"22012": true, "23505": true, "P0001": true, "54001": true,
		"40001": false, "40003": false, "40P01": false, "57014": false, "57P01": false, "08006": false, "58030": false, "XX000": false} {
		if got := Recoverable(&sqlstate.Error{Code: code}); got != want {
			t.Errorf("%s: got %t", code, got)
		}
		if !Recoverable(&sqlstate.Error{Code: code, Cause: ErrRaised}) {
			t.Errorf("%s from RAISE is not recoverable", code)
		}
	}
}
