// Package domiciling checks that no byte of a row is on a disk outside its region. Each row of the
// workload "domiciling" names its region in its text, so the check searches files without decoding
// them.
package domiciling
