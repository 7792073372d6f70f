package dbtest

import (
	"flag"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"
)

// The tests in this file state what this package assumes about rapid and package testing, which
// promise none of it. Package bubble has those on stack dumps.

// panicOf returns the value with which f panics, or nil.
func panicOf(f func()) (value any) {
	defer func() { value = recover() }()
	f()
	return nil
}

func TestSynctestReportsLeakWithKnownText(t *testing.T) {
	value := panicOf(func() {
		synctest.Test(t, func(*testing.T) {
			go func() { select {} }()
		})
	})
	if !isLeakPanic(value) {
		t.Errorf("a blocked goroutine gives the panic %#v", value)
	}
}

func TestRapidPanicsWithKnownTypes(t *testing.T) {
	var failure, skip any
	// Example needs no test that could fail. It gives up on the first value, since that has failed.
	panicOf(func() {
		rapid.Custom(func(t *rapid.T) bool {
			skip = panicOf(t.SkipNow)
			failure = panicOf(t.FailNow)
			return rapid.Bool().Draw(t, "value")
		}).Example(1)
	})
	if !isRapidFailure(failure) || isRapidSkip(failure) {
		t.Errorf("FailNow panics with a %T", failure)
	}
	if !isRapidSkip(skip) || isRapidFailure(skip) {
		t.Errorf("SkipNow panics with a %T", skip)
	}
}

func TestTestingHasFlagForArtifacts(t *testing.T) {
	if f := flag.Lookup(artifactsFlag); f == nil || f.DefValue != "false" {
		t.Errorf("the flag %s is %+v", artifactsFlag, f)
	}
}
