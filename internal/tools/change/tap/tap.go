// Package tap has the functions that instrumented code of the database calls. A process makes one run at a time.
package tap

// Old reports whether the base's version of a hunk runs. The worker replaces it before its first run.
var Old = func(hunk int) bool {
	UsedEarly = true
	return false
}

// UsedEarly is set if a changed function has run while packages were initialized. Its results then stay
// those of the changed code, whatever Old reports later.
var UsedEarly bool

// OnDecision, if set, is called with the index of each decision that is reached.
var OnDecision func(decision int)

// Decided calls OnDecision, and returns true.
func Decided(decision int) bool {
	if OnDecision != nil {
		OnDecision(decision)
	}
	return true
}
