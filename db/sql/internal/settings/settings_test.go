package settings

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/sqlstate"
)

// Both tables are searched by bisection.
func TestTablesAreSorted(t *testing.T) {
	if !slices.IsSortedFunc(variables, func(a, b variable) int { return strings.Compare(a.name, b.name) }) {
		t.Error("the variables are not sorted by name")
	}
	if !slices.IsSortedFunc(clusterSettings, func(a, b ClusterSetting) int { return strings.Compare(a.Name, b.Name) }) {
		t.Error("the cluster settings are not sorted by name")
	}
}

func TestDefaultsAreValid(t *testing.T) {
	s := New(Identity{}, func(n *sqlstate.Error) { t.Error(n) })
	for _, v := range variables {
		if v.apply == nil {
			continue
		}
		if err := s.Set(v.name, &v.initial, false); err != nil {
			t.Error(err)
		}
	}
}

func TestInvalidPLpgSQLValueWarns(t *testing.T) {
	for _, tc := range []struct {
		name, value string
		warnings    int
	}{
		{"plpgsql.extra_errors", "too_many_row", 1},
		{"plpgsql.extra_warnings", "too_many_rows, shadowed_variables", 0},
		{"plpgsql.extra_warnings", "ALL", 0},
		{"plpgsql.check_asserts", "of course", 1},
		{"plpgsql.variable_conflict", "use_both", 1},
		{"plpgsql.variable_conflict", "use_column", 0},
	} {
		warnings := 0
		s := New(Identity{}, func(*sqlstate.Error) { warnings++ })
		if err := s.Set(tc.name, &tc.value, false); err != nil || warnings != tc.warnings {
			t.Errorf("%s = %q: got error %v and %d warnings, want %d", tc.name, tc.value, err, warnings, tc.warnings)
		}
	}
}

func TestPartialDefaultIgnoresEarlierDefault(t *testing.T) {
	s := New(Identity{}, func(*sqlstate.Error) {})
	for _, text := range []string{"DMY", "ISO"} {
		if err := s.SetDefaults([][2]string{{"DateStyle", text}}); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := s.Eval.DateStyle, "ISO, MDY"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLocalTimeZone(t *testing.T) {
	for _, tc := range []struct{ dialect, want string }{{"postgresql", "Asia/Tokyo"}, {"cockroachdb", "UTC"}} {
		s := New(Identity{}, func(n *sqlstate.Error) { t.Error(n) })
		if err := s.SetDefaults([][2]string{{"dialect", tc.dialect}, {"timezone", "Asia/Tokyo"}}); err != nil {
			t.Fatal(err)
		}
		for _, zone := range []string{"Europe/Berlin", "LOCAL"} {
			if err := s.Set("timezone", &zone, false); err != nil {
				t.Fatal(err)
			}
		}
		if got, _ := s.Get("timezone"); got != tc.want {
			t.Errorf("%s: got the time zone %s, want %s", tc.dialect, got, tc.want)
		}
	}
}
