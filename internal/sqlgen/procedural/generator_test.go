package procedural

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
)

// A handler that catches a full disk returns a result that no reference has.
func TestHandlersPassTheErrorsOfFaults(t *testing.T) {
	catchAll := regexp.MustCompile(`(insufficient_resources [^;]* THEN RAISE; +)?WHEN (assert_failure OR )?OTHERS`)
	g, r, handlers := New(false), rand.New(rand.NewPCG(1, 0)), 0
	for range 100 {
		for _, sql := range slices.Concat(g.Setup(r), g.Transaction(r), g.SchemaChange(r)) {
			for _, m := range catchAll.FindAllStringSubmatch(sql, -1) {
				handlers++
				if m[1] == "" {
					t.Fatalf("a handler catches every error:\n%s", sql)
				}
			}
		}
	}
	if handlers == 0 {
		t.Error("no statement has a handler for OTHERS")
	}
}
