package frontend_test

import (
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/workloads/internal/frontend"
)

var (
	trials = flag.Int("trials", 1, "how many trials of each exercise to run")
	first  = flag.Int("first", 1, "the seed of the first trial")
)

type testServer struct {
	t env.Task
	s *cluster.Session
}

func (s testServer) Dial() (io.ReadWriteCloser, error) { return s.s.DialPostgres(s.t), nil }
func (s testServer) Sleep(d time.Duration)             { _ = s.t.Sleep(d) }

// TestExercises runs each exercise on one node without faults, where every trial must complete.
func TestExercises(t *testing.T) {
	soak.Slow(t)
	for i, name := range frontend.Exercises() {
		for seed := *first; seed < *first+*trials; seed++ {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				runTrial(t, i, seed)
			})
		}
	}
}

// runTrial runs exercise i, and fails the test unless it completes.
func runTrial(t *testing.T, i, seed int) *frontend.Trial {
	x, done := frontend.NewTrial(uint64(seed)), false
	w := sqltest.New(t, 1)
	w.Cluster.Clients()[0].Run(func(task env.Task, s *cluster.Session) {
		x.Run(testServer{task, s}, i)
		done = true
	})
	for !done && len(w.Sim.Findings()) == 0 && w.Sim.Step() {
	}
	for _, f := range w.Sim.Findings() {
		t.Fatalf("%s\nafter %s\n%s", f.String(), x.LastRequest(), f.Stack)
	}
	if checked, mismatch, fault := x.Result(); !done || checked < 30 || mismatch != "" || fault != nil {
		t.Errorf("%d checks, fault %v, mismatch %s\nlast request: %s", checked, fault, mismatch, x.LastRequest())
	}
	return x
}

// These exercises exist for combinations of features that no other generator has.
func TestExercisesCombineFeatures(t *testing.T) {
	for _, c := range []struct{ exercise, combination string }{
		{"spellings", `postgresql;.*::(UUID|INET);\n(.*\n.*\n)?SELECT '(\s|[^']* ')`},
		{"other-databases", `_other.*in_session\(`},
		{"rewritten-rows", `(DEFERRABLE|WITHOUT INDEX).* = 101 .*\n.*(rewrites?\(\)|ON CONFLICT)`},
	} {
		t.Run(c.exercise, func(t *testing.T) {
			i, want := slices.Index(frontend.Exercises(), c.exercise), regexp.MustCompile(c.combination)
			if i < 0 {
				t.Fatal("there is no such exercise")
			}
			for seed := range 10 {
				if want.MatchString(runTrial(t, i, seed).Requests()) {
					return
				}
			}
			t.Errorf("no trial has requests that match %s", want)
		})
	}
}

// difference returns the path of the first field in which two trees differ, or "". It ignores
// positions, the source text of views, and whether INT8 was spelled INT.
func difference(a, b reflect.Value) string {
	switch {
	case a.Kind() != b.Kind() || a.IsValid() && a.Type() != b.Type():
		return " (type)"
	case !a.IsValid() || a.Type() == reflect.TypeFor[tree.Pos]():
		return ""
	}
	switch a.Kind() {
	case reflect.Pointer, reflect.Interface:
		return difference(a.Elem(), b.Elem())
	case reflect.Slice:
		if a.Len() != b.Len() {
			return " (length)"
		}
		for i := range a.Len() {
			if d := difference(a.Index(i), b.Index(i)); d != "" {
				return d
			}
		}
	case reflect.Struct:
		for i := range a.NumField() {
			name := a.Type().Name() + "." + a.Type().Field(i).Name
			if d := difference(a.Field(i), b.Field(i)); d != "" && name != "CreateView.Text" && name != "TypeName.Sized" {
				return " " + name + d
			}
		}
	default:
		if !a.Equal(b) {
			return fmt.Sprintf(" (%v, %v)", a, b)
		}
	}
	return ""
}

// TestPrintedTrees checks what a client cannot see: a printed statement parses to the same tree.
func TestPrintedTrees(t *testing.T) {
	g, r, failures := frontend.NewGrammar(), rand.New(rand.NewPCG(uint64(*first), 0)), 0
	for i := 0; i < 10_000**trials && failures < 20; i++ {
		sql := g.Statement(r)
		parsed, err := parser.Parse(sql)
		if err != nil && sqlstate.CodeOf(err) == sqlstate.FeatureNotSupported {
			continue
		}
		if err != nil {
			failures++
			t.Errorf("%v: %s", err, sql)
			continue
		}
		printed := tree.String(parsed[0].Tree)
		again, err := parser.Parse(printed)
		if err != nil {
			failures++
			t.Errorf("%v: %s, printed as %s", err, sql, printed)
		} else if d := difference(reflect.ValueOf(parsed[0].Tree), reflect.ValueOf(again[0].Tree)); d != "" {
			failures++
			t.Errorf("the trees differ in%s: %s, printed as %s", d, sql, printed)
		}
	}
}
