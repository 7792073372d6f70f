package alter

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
)

func TestEachJobOfARoundHasRivalsOnItsColumn(t *testing.T) {
	g := New(smith.New(smith.BasicCatalog(), smith.Options{Enable: smith.AllFeatures}), Options{})
	met := map[[2]string]bool{}
	for n := range g.pairPlans() {
		p := g.PairNumber(uint64(n), &space.Set{})
		p.Create()
		if p.Job() == nil {
			t.Fatalf("pair %d has no job of the kind %q", n, p.first.name)
		}
		hasColumn := func(s serial.Statement) bool { return strings.Contains(s.SQL, p.column.Name) }
		for s := p.Rival(); s != nil; s = p.Rival() {
			if slices.ContainsFunc(s.Statements, hasColumn) {
				met[[2]string{p.first.name, s.Kind}] = true
			}
		}
	}
	for _, p := range g.pairPlans() {
		for _, rival := range []string{"drop column", "comparable type", "alter primary key"} {
			if !met[[2]string{p.first.name, rival}] {
				t.Errorf("the job %q has not met %q", p.first.name, rival)
			}
		}
	}
}

func TestViolationChangesOneRow(t *testing.T) {
	rows := [][]string{{"100", "1"}, {"200", "2"}}
	w := twoColumns(rows...)
	w.Trial.rewrite = w.rewrite
	var text string
	for range 50 {
		s := w.Violation(func(serial.Statement) [][]string { return rows })
		text += slices.Concat(s.Before, s.Statements)[0].SQL + "\n"
	}
	for _, want := range []string{"USING CASE WHEN k IN ('200') THEN '100' ELSE k END", "UPDATE t SET v = '1' WHERE k IN ('200')"} {
		if !strings.Contains(text, want) {
			t.Errorf("no violation has %s", want)
		}
	}
}

// visitTypeChanges applies the rivals of each pair of some rounds whose job changes a type. It then
// calls visit with their kinds.
func visitTypeChanges(rounds int, visit func(p *Pair, kinds []string)) {
	g := New(smith.New(smith.BasicCatalog(), smith.Options{Enable: smith.AllFeatures}), Options{})
	for n := range rounds * len(g.pairPlans()) {
		p := g.PairNumber(uint64(n), &space.Set{})
		p.Create()
		if p.Job() == nil || !strings.Contains(p.first.name, "type") {
			continue
		}
		var kinds []string
		for range p.Accepts {
			if s := p.Rival(); s != nil {
				s.Commit()
				kinds = append(kinds, s.Kind)
			}
		}
		visit(p, kinds)
	}
}

func TestColumnLosesItsUniqueIndexesOneByOneDuringAJob(t *testing.T) {
	found := false
	visitTypeChanges(3, func(p *Pair, kinds []string) {
		if !slices.Equal(kinds, []string{"drop index", "drop a stored column"}) || p.rewrite.isUnique() {
			return
		}
		found = p.DuplicateInsert() != nil
		if slices.Contains(p.rewrite.job.Statements[0].Change.Transient, codeUnique) {
			t.Error("the job excuses the failure of the insert")
		}
	})
	if !found {
		t.Error("no duplicates were inserted after DROP COLUMN had removed the last unique index")
	}
}

// Among all additions, the first rival that succeeds is seldom such an object, and it ends the job.
func TestEachAlterationMeetsOnlyNewObjectsOnceInARound(t *testing.T) {
	g := New(smith.New(smith.BasicCatalog(), smith.Options{}), Options{Regions: []string{"a", "b"}})
	want := []string{"add view", "add policy", "add function", "add trigger"}
	for _, job := range alterations() {
		meetsObjects := func(p Pair) bool {
			return p.first.name == job.name && slices.EqualFunc(p.rivals, want, func(k pairKind, name string) bool { return k.name == name })
		}
		if job.isJob != nil && !slices.ContainsFunc(g.pairPlans(), meetsObjects) {
			t.Errorf("the job %q has no pair with the rivals %q", job.name, want)
		}
	}
}
