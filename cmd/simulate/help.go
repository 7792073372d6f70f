package main

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
)

// firstDay has the commands and flags that a newcomer needs, by task.
const firstDay = `Simulacrum runs a distributed system under random faults, and checks the result.

Find a failure
  simulate -seed 1                       one run of the default scenario
  simulate -scenario NAME|FILE -seed 1   one run of another scenario
  simulate -scenario NAME -seeds 1-100   a sweep: a run for each seed
      -budget 10m                        start no more runs after this wall time
      -fail-fast                         stop at the first failure
      -known TEXT                        do not fail for a finding that you know
  simulate -list scenarios               list the built-in scenarios

Understand it; RUN is the folder of a run, such as simulate-out/default-1
  simulate view RUN                      play it in the browser
  simulate shrink RUN                    remove all that its failure does not need
  simulate explain RUN                   find the faults, the moment and the code

Show that it is fixed
  simulate keep RUN                      store the failure before you change the code
  simulate recheck RUN                   find out whether it is still there

Test your own code
  simulate test ./...                    Go tests, under many schedules
  simulate exec -- COMMAND               a test suite for PostgreSQL, under faults
  simulate check -model M FILE           a recorded history

Get more help
  simulate help run                      all flags of runs and sweeps, and the exit codes
  simulate help COMMAND                  the flags of a command

Other commands: %s
`

// help prints the first steps, and the names of the other subcommands. It returns the exit code.
func help(c *output.Console) int {
	var others []string
	for _, cmd := range commands {
		if cmd.doc != "" && !strings.Contains(firstDay, "simulate "+cmd.name+" ") {
			others = append(others, cmd.name)
		}
	}
	fmt.Fprintf(c.Out, firstDay, strings.Join(others, ", "))
	return c.Done(nil)
}

// helpOfRuns prints all forms of the command, and the flags of runs and sweeps. It returns the exit code.
func helpOfRuns(c *output.Console) int {
	t := tabwriter.NewWriter(c.Out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "usage: simulate -seed N [-scenario NAME|FILE] [flags]\tone run")
	fmt.Fprintln(t, "       simulate -seeds A-B [-scenario NAME,...|all] [flags]\ta sweep")
	fmt.Fprintln(t, "       simulate -list [TOPIC]\tlist scenarios, faults, checks and knobs")
	for _, cmd := range commands {
		if cmd.doc != "" {
			fmt.Fprintf(t, "       simulate %s %s\t%s\n", cmd.name, cmd.args, cmd.doc)
		}
	}
	fmt.Fprintln(t, "       simulate help [NAME]\tthe first steps, or the help of a subcommand")
	t.Flush()
	flags.PrintUsage(c.Out)
	return c.Done(nil)
}
