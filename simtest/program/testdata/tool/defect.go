package main

import (
	"flag"
	"os"
	"sync"
	"time"
)

// defect has the named defect after two seconds, but only in the first process of its node.
func defect(_ *flag.FlagSet, args []string) {
	if os.Mkdir("started", 0o755) != nil {
		time.Sleep(time.Hour)
	}
	time.Sleep(2 * time.Second)
	switch args[0] {
	case "late-panic":
		os.WriteFile("log", make([]byte, 9000), 0o644)
		time.Sleep(2 * time.Second)
		panic("unrelated")
	case "logged-panic":
		println(os.WriteFile("log", make([]byte, 9000), 0o644).Error())
		time.Sleep(2 * time.Second)
		panic("closed")
	case "late-index":
		os.WriteFile("log", make([]byte, 9000), 0o644)
		time.Sleep(2 * time.Second)
		println(args[9])
	case "cycle":
		var a, b sync.Mutex
		a.Lock()
		go func() { b.Lock(); a.Lock() }()
		time.Sleep(time.Second / 2)
		b.Lock()
	case "two-panics":
		defer func() { panic("second") }()
		panic("first")
	case "exit":
		os.Exit(0)
	case "deadlock":
		var mu sync.Mutex
		mu.Lock()
		mu.Lock()
	case "leak":
		for range 20 {
			go func() { select {} }()
		}
	}
	time.Sleep(time.Hour)
}
