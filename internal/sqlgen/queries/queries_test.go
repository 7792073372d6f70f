package queries

import (
	"strconv"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// liar answers as a broken database would: see its fields.
type liar struct {
	settings int  // counts with each SET: answers change with it
	always   bool // one row, whatever is asked
	code     string
	counter  *int // each query returns the next number
}

func (l *liar) Exec(sql string) (Answer, error) {
	switch {
	case strings.HasPrefix(sql, "SET "):
		l.settings++
		return Answer{}, nil
	case !strings.HasPrefix(sql, "SELECT") && !strings.HasPrefix(sql, "WITH"):
		return Answer{}, nil
	case l.code != "":
		return Answer{Code: l.code, Message: "no"}, nil
	case l.counter != nil:
		*l.counter++
		return Answer{Rows: [][]string{{strconv.Itoa(*l.counter)}}}, nil
	case l.always:
		return Answer{Rows: [][]string{{"1", "2"}}}, nil
	}
	return Answer{Rows: [][]string{{strconv.Itoa(l.settings)}}}, nil
}

func TestOraclesNoticeLies(t *testing.T) {
	for _, c := range []struct {
		oracle string
		client *liar
	}{
		{"partition", &liar{always: true}},
		{"predicate", &liar{always: true}},
		{"unoptimized", &liar{}},
		{"plans", &liar{}},
		{"spills", &liar{}},
		{"filters", &liar{counter: new(int)}},
		{"distributed", &liar{}},
		{"identities", &liar{counter: new(int)}},
		{"limits", &liar{counter: new(int)}},
		{"constants", &liar{counter: new(int)}},
		{"expressions", &liar{}},
		{"statements", &liar{code: "XX000"}},
		{"plans", &liar{code: "XX000"}},
	} {
		f, _, err := Basic{Seed: 1, Queries: 20, Rules: []string{"A", "B"}, Only: c.oracle}.Run(c.client)
		if err != nil {
			t.Fatal(err)
		}
		if f == nil || f.Oracle != c.oracle || len(f.Asked) == 0 {
			t.Errorf("%s did not notice: %v", c.oracle, f)
		}
	}
}

func TestDataMayFail(t *testing.T) {
	soak.Slow(t)
	f, n, err := Basic{Seed: 1, Queries: 30}.Run(&liar{code: "22012"})
	if f != nil || n != 30 || err != nil {
		t.Errorf("a division by zero is no finding, but there is %v after %d queries (%v)", f, n, err)
	}
}

func TestSeedDecidesEverything(t *testing.T) {
	soak.Slow(t)
	ask := func() string {
		r := &recorder{}
		if _, _, err := (Basic{Seed: 7, Queries: 50, Rules: []string{"A"}}).Run(r); err != nil {
			t.Fatal(err)
		}
		return strings.Join(r.asked, "\n")
	}
	if a, b := ask(), ask(); a != b || len(a) < 1000 {
		t.Error("the same seed asks different things")
	}
}

type recorder struct{ asked []string }

func (r *recorder) Exec(sql string) (Answer, error) {
	r.asked = append(r.asked, sql)
	return Answer{}, nil
}
