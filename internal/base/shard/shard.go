// Package shard divides work among machines that know only which part each is. Batch
// schedulers number their workers, some from 0 and some from 1: part I/N is the same for
// I = 0 and I = N, so that both kinds of numbers cover all work once.
package shard

import (
	"fmt"
	"strconv"
	"strings"
)

// Max is the largest number of parts.
const Max = 1_000_000

// Parse reads I/N, and counts I from 0.
func Parse(s string) (i, n int, err error) {
	part, all, ok := strings.Cut(s, "/")
	i, errPart := strconv.Atoi(part)
	n, errAll := strconv.Atoi(all)
	if !ok || errPart != nil || errAll != nil || n < 1 || n > Max || i < 0 || i > n {
		return 0, 0, fmt.Errorf("%q is no shard: write -shard I/N, with I from 0 to N and N up to %d", s, Max)
	}
	return i % n, n, nil
}

// Of is the i-th of n parts of what has so many, from 0, in one piece: pieces that alternate
// would give a machine one kind of work alone, wherever kinds alternate too.
func Of(all, i, n int) (from, to int) {
	// all/n*i cannot overflow, and all%n*i is below n*n.
	at := func(i int) int { return all/n*i + all%n*i/n }
	return at(i), at(i + 1)
}
