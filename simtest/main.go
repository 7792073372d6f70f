package simtest

import (
	"fmt"
	"os"

	"simulacrum/simtest/cli"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/recheck"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
	"simulacrum/simtest/view"
)

// Main runs the command line of simulate on the given systems, and exits with its exit code.
//
//	go run ./sim -seeds 1-1000            # a sweep, on all processors
//	go run ./sim -seed 7 -why 1234        # the chain of causes of an event
//	go run ./sim shrink simulate-out/kv-7 # a failing run, made small
//	go run ./sim explain simulate-out/kv-7
//	go run ./sim view simulate-out/kv-7   # the run in the browser
//	go run ./sim keep simulate-out/kv-7   # a file that outlasts changes of the code
//	go run ./sim recheck testdata         # whether its failure is still there
func Main(systems ...*System) {
	c := output.Standard()
	if len(systems) == 0 {
		os.Exit(c.Done(&run.UsageError{What: "simtest.Main has no system to test", Remedy: "hand it one"}))
	}
	stored := recheck.Commands{Console: c, Loader: recheck.Loader{Runner: Systems(systems)}}
	runs := &cli.Runs{Console: c, Runner: Systems(systems), Build: sweep.BuildHash, Help: help}
	subcommands := map[string]func(args []string) int{
		"view": view.Command{Console: c, Runner: Systems(systems)}.Main, "recheck": stored.Recheck, "keep": stored.Keep,
		"shrink": runs.Shrink, "explain": runs.Explain,
	}
	if len(os.Args) > 1 && subcommands[os.Args[1]] != nil {
		subcommand := subcommands[os.Args[1]]
		os.Exit(subcommand(os.Args[2:]))
	}
	os.Exit(runs.Main(os.Args[1:]))
}

// help prints what the program takes, and returns the exit code.
func help(c *output.Console) int {
	name := c.Name()
	fmt.Fprintf(c.Out, "usage: %s -seed N [-scenario NAME|FILE] [flags]   one run\n       %s -seeds A-B [-scenario NAME,...|all] [flags]   a sweep\n       %s -list   the systems, and the faults\n", name, name, name)
	fmt.Fprintf(c.Out, "       %s view RUN   play a stored run in the browser\n", name)
	fmt.Fprintf(c.Out, "       %s shrink RUN   remove from a failed run all that its failure does not need\n", name)
	fmt.Fprintf(c.Out, "       %s explain RUN   find the faults, the moment and the code that cause a failure\n", name)
	fmt.Fprintf(c.Out, "       %s keep RUN   turn a failing run into a small file for testdata\n", name)
	fmt.Fprintf(c.Out, "       %s recheck RUN...   find out whether stored failures are still there\n", name)
	flags.PrintUsage(c.Out)
	return c.Done(nil)
}
