package sqltest_test

import "testing"

// TestTriggerScripts runs the scripts about triggers and deferrable constraints. COPY uses batches of
// two rows, so that a statement has several.
func TestTriggerScripts(t *testing.T) {
	runScripts(t, "triggers", map[string]int64{"sql.copy.rows": 2})
}

func TestTriggerScriptsOnPostgres(t *testing.T) { runScriptsOnPostgres(t, "triggers") }
