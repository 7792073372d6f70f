// Package rules lists the rules of the database, each with a probe that fires when the rule decides
// something. A sweep reports the rules whose probes never fired, and make rules prints all with their code.
//
// A rule uses a probe of its own package if one fits. The other probes are declared here. They
// measure coverage only: many fire too often to be useful as fault triggers, or at points where
// the caller cannot wait, so seeds draw no faults for them. A probe must not affect the run, so
// the condition that guards it may not advance a clock, draw a random number or charge work.
package rules
