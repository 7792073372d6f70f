// Package bruteforce compares a model's verdicts on small random histories with those of a reference.
// Only tests import it.
package bruteforce
