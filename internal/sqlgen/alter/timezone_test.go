package alter

import (
	"strings"
	"testing"

	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
)

func TestAuditLeavesOutChecksThatDependOnTheTimeZone(t *testing.T) {
	c := &smith.Column{Name: "at", Type: smith.Type{Name: "timestamp"}}
	table := &smith.Table{Name: "t", Columns: []*smith.Column{c}}
	for _, constant := range []string{"'2020-01-01'::TIMESTAMP", "CAST('2021-03-14 02:30'::TIMESTAMPTZ AS TIMESTAMP)"} {
		table.Checks = append(table.Checks, &smith.Check{Name: "ck", Expr: smith.Expr{Format: "($1 = " + constant + ")", Columns: table.Columns}})
	}
	var audit string
	New(smith.New(smith.BasicCatalog(), smith.Options{}), Options{}).auditConstraints(table, func(s serial.Statement) [][]string {
		audit += s.SQL
		return nil
	})
	if !strings.Contains(audit, "2020-01-01") || strings.Contains(audit, "2021-03-14") {
		t.Errorf("the audit is %s", audit)
	}
}

func TestReferenceEvaluatesNoColumnThatDependsOnTheTimeZone(t *testing.T) {
	c := &smith.Column{Name: "later", Type: smith.Type{Name: "bool"}}
	table := &smith.Table{Name: "t", Columns: []*smith.Column{{Name: "k", Counter: true, Type: smith.Type{Name: "int8"}}, c}}
	for constant, want := range map[string]bool{
		"'2020-01-01'::TIMESTAMP":    true,
		"'2020-01-01'::TIMESTAMPTZ":  false,
		"'[2020-01-01,)'::TSTZRANGE": false,
	} {
		s := expressionCheck(table, c, "(at > "+constant+")")
		if got := strings.Contains(s.Reference, constant); got != want {
			t.Errorf("with %s, the reference runs %q", constant, s.Reference)
		}
	}
}
