package sqltest_test

import "testing"

func TestRoutineScripts(t *testing.T) { runScripts(t, "routines", nil) }

func TestRoutineScriptsOnPostgres(t *testing.T) { runScriptsOnPostgres(t, "routines") }
