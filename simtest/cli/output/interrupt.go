package output

import (
	"os"
	"os/signal"
	"syscall"

	"simulacrum/simtest/watchdog"
)

// Interrupted gives a channel on which Ctrl-C is told, once, instead of ending the
// process; the next one ends it. stop restores what Ctrl-C did before.
func Interrupted() (told <-chan struct{}, stop func()) {
	signals, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		if _, ok := <-signals; ok {
			signal.Stop(signals)
			watchdog.Interrupt()
			close(done)
		}
	}()
	return done, func() {
		signal.Stop(signals)
		select {
		case <-done:
		default:
			close(signals)
		}
	}
}
