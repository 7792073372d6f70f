package repro

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/sqlclient"
)

// Result is the outcome of one statement.
type Result = sqlclient.Result

// Session is a connection to a new cluster. A panic or a hang is returned as an internal error.
type Session interface {
	Exec(sql string) Result
	// Close discards the cluster.
	Close()
}

// IsInternal reports whether a SQLSTATE is an internal error, which no script can tolerate.
func IsInternal(code string) bool { return strings.HasPrefix(code, "XX") }

// Tolerates reports whether a SQLSTATE starts with one of the prefixes and is no internal error.
func Tolerates(prefixes []string, code string) bool {
	return !IsInternal(code) && sqlclient.HasClass(code, prefixes...)
}

// Subtract returns the sorted multiset all without part, and the elements of part that all lacks.
// Both arguments must be sorted.
func Subtract(all, part []string) (rest, missing []string) {
	for _, line := range part {
		i, found := slices.BinarySearch(all, line)
		if rest, all = append(rest, all[:i]...), all[i:]; found {
			all = all[1:]
		} else {
			missing = append(missing, line)
		}
	}
	return append(rest, all...), missing
}

var rowEstimate = regexp.MustCompile(`rows ([0-9.e+]*)`)

// EstimatedRows returns the first "rows N" in the output of EXPLAIN, which is the root's estimate.
func EstimatedRows(plan []string) (float64, bool) {
	m := rowEstimate.FindStringSubmatch(strings.Join(plan, "\n"))
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseFloat(m[1], 64)
	return n, err == nil
}
