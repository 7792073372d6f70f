package main

import (
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// inTurn runs two functions one after the other, without synchronizing them.
func inTurn(first, second func()) {
	var wg sync.WaitGroup
	wg.Go(first)
	wg.Go(func() { time.Sleep(time.Second); second() })
	wg.Wait()
}

func increment(n *int) { *n++ } // is inlined

func TestRaceLostUpdate(*testing.T) {
	n := 0
	inTurn(
		func() { increment(&n) },
		func() { increment(&n) })
}

func TestRaceAtomicAndPlain(*testing.T) {
	var n atomic.Int64
	inTurn(
		func() { n.Add(1) },
		func() { n = atomic.Int64{} })
}

func TestRaceMap(*testing.T) {
	m := map[int]int{}
	inTurn(func() { m[1] = 1 }, func() { _ = m[2] })
}

func TestRaceUnderReadLock(*testing.T) {
	var mu sync.RWMutex
	n := 0
	update := func() { mu.RLock(); n++; mu.RUnlock() }
	inTurn(update, update)
}

func TestRaceFailedSwap(*testing.T) {
	var flag atomic.Bool
	n := 0
	inTurn(func() { n++; flag.CompareAndSwap(true, false) }, func() { flag.Load(); n++ })
}

func TestRaceReadBuffer(*testing.T) {
	f, _ := os.Open("main.go")
	buffer := make([]byte, 8)
	inTurn(func() { f.Read(buffer) }, func() { buffer[5] = 1 })
}

func TestRaceAfterTheTest(*testing.T) {
	n := 0
	go inTurn(func() { n++ }, func() { n++ })
}

func TestNoRace(*testing.T) {
	var mu sync.Mutex
	var pointer atomic.Pointer[int]
	n, c := 0, make(chan int, 1)
	locked := func() { mu.Lock(); n++; mu.Unlock() }
	inTurn(locked, locked)
	inTurn(func() { n++; c <- 1 }, func() { <-c; n++ })
	inTurn(func() { n++; pointer.Store(&n) }, func() { *pointer.Load()++ })
	inTurn(func() { n++; time.AfterFunc(1, func() { c <- n }) }, func() { <-c })
	w, _ := os.Create("file")
	r, _ := os.Open("file")
	inTurn(func() { n++; w.WriteString("x") }, func() { r.Read(make([]byte, 1)); n++ })
	inTurn(func() { os.Chdir("/tmp") }, func() { os.Stat("file") })
	inTurn(func() { double(1) }, func() { double(2) }) // shares a coverage counter
}

func TestRaceBehindLogs(t *testing.T) {
	n := 0
	go func() {
		n++
		t.Log("first")
	}()
	time.Sleep(time.Second)
	t.Log("second")
	n++
}

func TestRaceLateLog(t *testing.T) {
	t.Run("", func(t *testing.T) { go t.Log("late") })
	time.Sleep(time.Second)
}
