// Package shrink makes a failing run smaller: the fewest faults, knobs, clients and
// seconds that still fail by the same check, written as a scenario file.
package shrink
