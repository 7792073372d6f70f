package differential

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/app/postgres"
)

func TestPassWithoutPostgresWarns(t *testing.T) {
	const want = "only the built-in reference has judged, because PostgreSQL is not available"
	v := withoutPostgres(checker.Verdict{Valid: checker.OK}, postgres.ErrUnavailable)
	warnings := v.Remarks.Warnings(nil)
	if !strings.Contains(v.Summary, want) || len(warnings) != 1 || warnings[0] != want {
		t.Errorf("got the summary %q and the warnings %q", v.Summary, warnings)
	}
}
