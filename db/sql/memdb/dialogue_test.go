package memdb

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// TestDialogues runs the files of testdata. sql runs statements and prints the last one's rows, or its error.
func TestDialogues(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		if strings.HasSuffix(path, ".go") {
			return
		}
		db := New()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			r, err := db.Exec(d.Input)
			if err != nil {
				e := sqlstate.As(err)
				out := fmt.Sprintf("error %s: %s\n", e.Code, e.Message)
				if e.Detail != "" {
					out += "  " + e.Detail + "\n"
				}
				return out
			}
			var out strings.Builder
			for _, row := range r.Rows {
				vals := make([]string, len(row))
				for i, v := range row {
					vals[i] = "NULL"
					if v != nil {
						vals[i] = types.FormatText(v, r.Types[i], nil)
					}
				}
				fmt.Fprintln(&out, strings.Join(vals, " | "))
			}
			if len(r.Rows) == 0 && r.Count > 0 {
				fmt.Fprintf(&out, "%d rows\n", r.Count)
			}
			return out.String()
		})
	})
}
