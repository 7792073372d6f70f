package main

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// harm classifies a past bug by its effect. It is empty for other mutants.
type harm string

const (
	harmsClients    harm = "clients"    // wrong results, lost data, errors, stalls or crashes
	harmsOperations harm = "operations" // only the database's background work
	harmsChecks     harm = "checks"     // a check, a workload or the simulator
)

var harms = []harm{harmsClients, harmsOperations, harmsChecks}

func (h *harm) set(s string) error {
	if !slices.Contains(harms, harm(s)) {
		return fmt.Errorf("harms is clients, operations or checks, not %q", s)
	}
	*h = harm(s)
	return nil
}

// group returns the name of the mutants with this harm, for a summary.
func (h harm) group() string {
	if h == "" {
		return "mutants"
	}
	return "bugs that harm " + string(h)
}

// The names of halves in -only. They divide the bugs that harm clients, or the mutants of -recheck.
const firstHalf, secondHalf = "first-half", "second-half"

// half returns the half of a bug that harms clients, and "" for any other mutant.
func (m Mutant) half() string {
	if m.Harms != harmsClients {
		return ""
	}
	return halfOf(m.ID)
}

// halfOf depends only on the ID, so a new bug moves no other.
func halfOf(id string) string {
	if sha256.Sum256([]byte(id))[0]%2 == 0 {
		return firstHalf
	}
	return secondHalf
}
