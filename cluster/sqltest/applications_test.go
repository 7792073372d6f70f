package sqltest_test

import "testing"

func TestApplicationScripts(t *testing.T) { runScripts(t, "applications", nil) }

func TestApplicationScriptsOnPostgres(t *testing.T) { runScriptsOnPostgres(t, "applications") }
