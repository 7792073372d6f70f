package main

import (
	"flag"
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

var begun, finished atomic.Int64

//go:noinline
func finishStep() { finished.Add(1) }

// checkpoint takes steps, and saves its progress in the background without waiting for the end of a
// step. It panics if it restarts from such a checkpoint.
func checkpoint(*flag.FlagSet, []string) {
	if text, _ := os.ReadFile("/checkpoint"); string(text) == "1" {
		panic("the checkpoint has half a step")
	}
	go func() {
		for last := int64(0); ; time.Sleep(101 * time.Millisecond) {
			if open := begun.Load() - finished.Load(); open != last {
				last = open
				fmt.Println("open steps:", open)
				must(0, os.WriteFile("/checkpoint", fmt.Append(nil, open), 0o666))
			}
		}
	}()
	for {
		time.Sleep(250 * time.Millisecond)
		begun.Add(1)
		finishStep()
	}
}
