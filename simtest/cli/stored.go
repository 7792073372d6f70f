package cli

import (
	"errors"
	"flag"
	"fmt"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/run"
)

const (
	shrinkUsage = `usage: %[1]s shrink [flags] RUN

Removes faults, clients and time from a failed run for as long as its first finding remains.
RUN is the folder of a run, or a scenario file with a seed. The smaller run is stored beside it.

  %[1]s shrink simulate-out/default-1

`
	explainUsage = `usage: %[1]s explain [flags] RUN

Shrinks a failed run, and finds the faults that its first finding needs and the moment that decides it.
RUN is the folder of a run, or a scenario file with a seed. The explained run is stored beside it.

  %[1]s explain simulate-out/default-1

`
)

// Shrink is the subcommand shrink, which is -shrink for a stored run. It returns the exit code.
func (s *Runs) Shrink(args []string) int { return s.onStored("shrink", shrinkUsage, args) }

// Explain is the subcommand explain, which is -explain for a stored run. It returns the exit code.
func (s *Runs) Explain(args []string) int { return s.onStored("explain", explainUsage, args) }

func (s *Runs) onStored(command, usage string, args []string) int {
	o, source, err := flags.ParseStored(command, args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(s.Console.Out, usage, s.Console.Name())
		flags.PrintStoredUsage(s.Console.Out, command)
		return s.Console.Done(nil)
	}
	if err != nil {
		return s.Console.Done(err)
	}
	file, seed, err := run.Stored(s.Runner, source)
	if err != nil {
		return s.Console.Done(err)
	}
	o.UseStored(file, seed)
	return s.Console.End(s.follow(o))
}
