// Package verdicts has tests whose verdicts depend on goroutines, on time, and on flags.
package verdicts

import "time"

// fetch leaks a goroutine, because reply has no buffer.
func fetch() string {
	reply := make(chan string)
	go func() { time.Sleep(time.Second); reply <- "late" }()
	select {
	case s := <-reply:
		return s
	case <-time.After(time.Millisecond):
		return "timeout"
	}
}
