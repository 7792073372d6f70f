package sqlmodel

import (
	"regexp"
	"testing"
)

func TestUniqueConstraintDiffersFromPrimaryKeyInPostgreSQL(t *testing.T) {
	keys := regexp.MustCompile(`PRIMARY KEY (\(.*?\)).* UNIQUE (\(.*?\))`)
	tables := 0
	for seed := range uint64(60) {
		for _, s := range New(seed, Options{Postgres: true}).Next() {
			found := keys.FindStringSubmatch(s.SQL)
			if found == nil {
				continue
			}
			tables++
			if found[1] == found[2] {
				t.Errorf("the keys are equal: %s", s.SQL)
			}
		}
	}
	if tables < 15 {
		t.Errorf("only %d tables have both keys", tables)
	}
}
