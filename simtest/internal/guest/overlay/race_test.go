package overlay

import (
	"runtime"
	"testing"
)

// Only soak runs build with the race detector, so this is what notices an edit that no longer fits.
func TestRaceEditsFitThisGo(t *testing.T) {
	if _, err := StandardWithRace(runtime.Version(), library(t)); err != nil {
		t.Error(err)
	}
	if _, err := RaceCompiler(runtime.Version(), library(t)); err != nil {
		t.Error(err)
	}
}
