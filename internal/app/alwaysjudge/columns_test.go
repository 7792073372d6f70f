package alwaysjudge

import (
	"strings"
	"testing"
)

func TestReads(t *testing.T) {
	columns := []Column{{Table: "a", Name: "n"}, {Table: "a", Name: "count"}, {Table: "b", Name: "n"}}
	definitions := map[string][]string{"valid": {"BEGIN RETURN (SELECT ok FROM v); END"}, "v": {"SELECT b.n > 0 AS ok FROM b"},
		"renamed": {"SELECT a.* FROM a"},
		"star":    {"SELECT * FROM a"},
		"plain":   {"SELECT a.n, a.count AS c FROM a"}, "unique": {"SELECT DISTINCT a.n, a.count FROM a"}, "nested": {"SELECT plain.n, plain.c FROM plain"}}
	for query, want := range map[string]string{
		"SELECT count(*) = 2 * 3, 'n' FROM a, b":                       "",
		"SELECT x.n > 0 FROM a AS x WHERE EXISTS (SELECT * FROM b)":    "a.n",
		"SELECT p.n > 0 FROM plain p":                                  "a.n",
		"SELECT c > 0 FROM nested":                                     "a.count",
		"SELECT to_jsonb(p) ? 'k' FROM plain p":                        "a.n a.count",
		"SELECT count(*) = 1 FROM unique":                              "a.n a.count",
		"SELECT s.count > 0 FROM star s":                               "a.count",
		"SELECT m > 0 FROM renamed":                                    "a.n a.count",
		"SELECT valid()":                                               "b.n",
		"SELECT x.* FROM a x, b":                                       "a.n a.count",
		"SELECT to_jsonb(a) ? 'k' FROM a, b":                           "a.n a.count",
		"SELECT s.m > 0 FROM (SELECT max(y.n) AS m FROM public.b y) s": "b.n",
	} {
		var got []string
		for _, c := range columns {
			if NewReads(query, columns, definitions, "renamed").Has(c) {
				got = append(got, c.Table+"."+c.Name)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s reads %q, want %q", query, got, want)
		}
	}
}
