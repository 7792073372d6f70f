// Package stepper runs a session of the database step by step, and records its inputs for replay.
//
// The session is an ordinary scenarios.Run with a scenarios.Outside. It has a goroutine outside of
// the caller's synctest bubble, so the bubble's clock stands still during a step.
//
// A reply is a function of the steps before it. Most of rapid's attempts at shrinking change bits that
// do not change the case, so a Cache answers them without a simulation.
package stepper
