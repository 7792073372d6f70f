package main

import (
	"flag"
	"fmt"
	"os"
	"time"
)

// descend makes the stack grow several times, and so is entered more often than it is called.
func descend(n int) int {
	if n == 1 {
		return leaf(n)
	}
	return descend(n-1) + 1
}

// leaf has no frame, and so no stack check.
//
//go:noinline
func leaf(n int) int { return n }

// Faults do not count this call during initialization, but must still see the later one.
func init() { leaf(0) }

// largeFrame has the other form of the stack check.
//
//go:noinline
func largeFrame[T any](i int) T {
	var frame [20_000]T
	time.Sleep(time.Millisecond)
	return frame[i]
}

// calls calls descend 1,000 times, leaf once and largeFrame three times, unless it has run before.
func calls(*flag.FlagSet, []string) {
	if os.Mkdir("/data", 0o777) != nil {
		fmt.Println("restarted")
		time.Sleep(time.Hour)
	}
	time.Sleep(time.Second)
	for i := range 3 {
		largeFrame[int](i)
	}
	must(0, os.WriteFile("/data/before", []byte("descending"), 0o666))
	must(0, os.WriteFile("/data/after", fmt.Append(nil, descend(1000)), 0o666))
	must(0, os.WriteFile("/database", nil, 0o666))
	time.Sleep(time.Hour)
}
