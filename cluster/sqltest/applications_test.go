package sqltest_test

import (
	"testing"

	"simulacrum/internal/host/soak"
)

func TestApplicationScripts(t *testing.T) {
	soak.Slow(t)
	runScripts(t, "applications", nil)
}

func TestApplicationScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "applications")
}
