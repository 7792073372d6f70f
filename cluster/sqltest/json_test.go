package sqltest_test

import "testing"

func TestJSONScripts(t *testing.T) { runScripts(t, "json", nil) }

func TestJSONScriptsOnPostgres(t *testing.T) { runScriptsOnPostgres(t, "json") }
