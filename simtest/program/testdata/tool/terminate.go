package main

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// terminate syncs a file each second, and reacts to SIGTERM as its argument says.
func terminate(_ *flag.FlagSet, args []string) {
	signals := make(chan os.Signal, 1)
	if args[0] != "default" {
		signal.Notify(signals, syscall.SIGTERM)
	}
	fmt.Println("started")
	f := must(os.Create("/state.wal"))
	for tick := time.Tick(time.Second); ; {
		select {
		case <-tick:
			f.Sync()
			fmt.Println("synced")
		case s := <-signals:
			fmt.Println("got", s)
			switch time.Sleep(100 * time.Millisecond); args[0] {
			case "exit":
				fmt.Println("done")
				os.Exit(0)
			case "panic":
				panic("closed twice")
			}
		}
	}
}
