// Package recorded judges histories by the name of a model: those of our own runs,
// read back, and those that other tests recorded.
//
//	file, folder or stdin ─ Open(shape of the model) ─▶ File{Format, History}
//	model ─ Find ─▶ Model ─ Judge ─▶ []Verdict   (Worst of them is the outcome)
//
// Fault model: a file can hold anything; what is no history of the model is an
// error that says why. A history from elsewhere may be a part of one. Then some of
// what only a whole history can show is told and not failed: a value that nobody
// wrote, in list-append and rw-register, and additions that nobody read afterwards. A
// linearizable key has no such excuse: a write that is missing could explain any read.
// What was not decided is unknown and never a pass, and a history in which the model
// finds nothing to judge, or in which no write is known to have committed, is vacuous.
// History.Ignored and Model.Ignored name what a file contains and no verdict depends on.
// Readers mark what they consume and models list it (see inputs); the rest is named or refused.
//
// The first example of a violation lists operations that fail the check by themselves, also if the
// unlisted writes of the values that they read may have happened.
package recorded
