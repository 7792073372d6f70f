// Package decision finds the places at which a change of Go code decides something, and counts the
// runs that reach them. The commands internal/tools/coverage and internal/tools/mutants use it.
//
// Most changed lines run in every seed. The head of a new if statement does, for example, although
// its body may never run. So this package compares the syntax of two versions of a file, and derives
// a Decision from each difference:
//
//	the code has                    the other version has    the decision
//	if a { f() }                    nothing, or if false     a is true
//	if a { if b { f() } }           nothing                  b is true
//	if a { f() }                    f(), or if true          a is false
//	a case of a switch              nothing                  the case is taken
//	a || b                          a                        b is true
//	a && b                          a                        b is false
//	a                               a && b                   a is true
//	a                               a || b                   a is false
//	a                               another condition        a is true
//	any other statement             nothing, or another one  it executes
//	nothing                         a statement              its place is reached
//	a constant, variable or type    nothing, or another one  none that can be counted
//
// A new check that only returns an error is no decision. Neither is the definition of a variable,
// if the new code around it has a decision.
//
// A decision approximates the runs in which the two versions differ. In a || b || c, a true b
// counts although c might have been true as well. Evaluating c, or any code of the other version,
// could change the run.
//
// # Probes of patches
//
// The probe of a patch consists of its conditions, or of its statements if it has no condition. It
// fires when any of them decides. Where that is wrong or impossible, lines of the patch's header
// replace it:
//
//	probe: db/a/b.go:Type.Method: if n > limit         this condition is true
//	probe: db/a/b.go:Type.Method: r.retry(             this statement executes
//	probe: db/a/b.go:Type.Method: return n when n > 4  it executes, and n > 4 holds before it
//	probe: "rule: replica moved for disk space"        the database reaches this env.Probe
//	probe: none: only simulate check runs this code    no run of -scenario all can reach the code
//
// The text after the function is the start of exactly one of its statements, in the unpatched code.
// The expression after "when" must have no side effects, and must not panic.
//
// # Counting
//
// Instrument adds a call at each decision, for a build with an overlay. The call only sets a flag
// of the current run, so runs have the same traces as in a plain build. Line numbers stay the same.
package decision
