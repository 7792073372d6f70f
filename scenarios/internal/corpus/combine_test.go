package corpus

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/sqlgen/wire"
)

// deferringSession accepts each statement with one row, and answers each COMMIT with commitCode.
type deferringSession struct {
	commitCode string
	inTxn      bool
	first      bool           // the transaction has not inserted yet
	commits    map[string]int // by the first INSERT of their transactions
	insert     string
}

func (s *deferringSession) InTxn() bool { return s.inTxn }

func (s *deferringSession) Exec(statement *Statement) *wire.Response {
	switch sql := statement.SQL; {
	case sql == "BEGIN":
		s.inTxn, s.first = true, true
	case sql == "ROLLBACK":
		s.inTxn = false
	case sql == "COMMIT":
		s.inTxn = false
		s.commits[s.insert]++
		return &wire.Response{Code: s.commitCode}
	case strings.HasPrefix(sql, "INSERT") && s.first:
		s.insert, s.first = sql, false
	}
	return &wire.Response{Rows: [][][]byte{{[]byte("1")}}}
}

func TestRefusedCommitIsRepeated(t *testing.T) {
	for code, want := range map[string]int{"23P01": 1 + repeatedViolations, "40001": 1, "": 1} {
		s := &deferringSession{commitCode: code, commits: map[string]int{}}
		g := &Generator{rand: rand.New(rand.NewPCG(1, 0)), session: s, numbers: []int{0}}
		for len(s.commits) == 0 { // some transactions roll back
			g.followRow(&table{name: tree.TableName{Table: "t"}, columns: []string{"n"}, types: []uint32{pgtype.Int4OID}, defers: true})
		}
		if len(s.commits) != 1 || s.commits[s.insert] != want {
			t.Errorf("SQLSTATE %q: got the commits %v, want %d of one row", code, s.commits, want)
		}
	}
}

// Features meet only if the examples that are grafted on a table use the same column.
func TestGraftsPreferTheFocus(t *testing.T) {
	g := &Generator{rand: rand.New(rand.NewPCG(1, 0))}
	host := &table{columns: []string{"n1", "n2"}, types: []uint32{pgtype.Int4OID, pgtype.Int4OID}, focus: "n2"}
	example := Parse("CREATE TABLE t (a int4)").Tree.(*tree.CreateTable)
	uses := map[string]int{}
	for range 1000 {
		uses[g.matchColumns(example, host)["a"]]++
	}
	if uses["n1"] == 0 || uses["n2"] < 3*uses["n1"] {
		t.Errorf("the example's column became %v, want mostly n2", uses)
	}
}
