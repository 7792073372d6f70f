package exec

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"simulacrum/internal/app/suite"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/cli/output"
)

// Main runs simulate exec and returns its exit code.
func Main(c *output.Console, args []string) int {
	o, err := parseOptions(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(c.Out, usage)
		f := new(options).flagSet()
		f.SetOutput(c.Out)
		f.PrintDefaults()
		return c.Done(nil)
	}
	if err != nil {
		return c.Done(err)
	}
	// The commands have their own process groups, so a terminal's signals do not reach them.
	signaled, restore := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer restore()
	o.Simulator = o.cluster.Simulator()
	o.ObserveRun = observeRun
	return suite.Run(signaled, c, o.Config, args)
}

// observeRun is set only by tests.
var observeRun func(suite.Target, []faultspec.Spec) (done func())
