// Package logins is the workload that tests authentication. Clients change the passwords and options
// of a few shared users, drop them, and log in as them through any gateway: with current, old and
// wrong passwords, and with exchanges that break the protocol.
//
// Each user is a register. A login must have the outcome that one of the user's possible states
// predicts: that of the last acknowledged change, or of a change that overlaps the login. The client's
// side of SCRAM is written from RFC 5802 and shares no code with the server.
//
// Fault model: any request may fail or lose its response. A change with an unknown outcome stays
// possible for the rest of the run, so the workload moves on to new users. If clocks exceed the
// maximum offset, reads can be stale, and every earlier state is possible too.
package logins
