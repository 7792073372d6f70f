package sqltest_test

import (
	"testing"

	"simulacrum/internal/host/soak"
)

func TestJSONScripts(t *testing.T) {
	soak.Slow(t)
	runScripts(t, "json", nil)
}

func TestJSONScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "json")
}
