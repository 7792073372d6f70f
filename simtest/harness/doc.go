// Package harness runs a scenario against any system under test: it has the one life cycle of a
// run, the one run.Runner, and the one report.
//
//	Library.Load ──> spec.Scenario ── System.Prepare ──> Setup ── Execute ──> Outcome ── Conclude
//	                                                                                        │
//	                                                         run.Result and the report <────┘
//
// The life cycle, in virtual time:
//
//	T+0          from           to             duration         + settle
//	 | build,     | faults start | all faults   | finish: clients | judge
//	 | start      | and heal     | have healed  | stop, final     |
//	 | work: clients make requests -------------| operations      |
//
// A system implements System and Deployment. The database (package scenarios), a system written
// against sim/env (simtest.System) and guest programs (simtest/program) all do.
//
// A run is a function of its Setup and Options. A panic in the system under test is a safety
// violation, and a panic in the simulator is an internal error.
package harness
