package main

import (
	"flag"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// race increments a counter from several goroutines in the way that its argument selects, and panics
// if an increment is lost.
func race(_ *flag.FlagSet, args []string) {
	var (
		counter atomic.Int64
		mu      sync.RWMutex
		plain   = new(int64)
		byName  = map[string]int64{}
		box     = make(chan int64, 1)
		backlog = make(chan int)
	)
	box <- 0
	increment := map[string]func(){
		"correct": func() { mu.Lock(); *plain++; mu.Unlock() },
		"atomic":  func() { counter.Store(counter.Load() + 1) },
		"rlock":   func() { mu.RLock(); n := *plain; mu.RUnlock(); *plain = n + 1 },
		"channel": func() { n := *plain; box <- <-box; *plain = n + 1 },
		"map":     func() { byName["n"]++ },
		"call":    func() { plain = successor(plain) },
		"leak":    func() { counter.Add(1); go func() { make(chan int) <- 1 }() },
		"backlog": func() { counter.Add(1); go func() { backlog <- 1 }() },
	}[args[0]]
	for want := int64(3); ; want += 3 {
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(increment)
		}
		wg.Wait()
		if got := counter.Load() + *plain + byName["n"]; got != want {
			panic(fmt.Sprint("the counter is ", got, ", not ", want))
		}
		time.Sleep(20 * time.Millisecond)
	}
}

//go:noinline
func successor(n *int64) *int64 { return new(*n + 1) }
