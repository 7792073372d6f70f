package main

import (
	"simulacrum/cmd/simulate/internal/experiments"
	"simulacrum/cmd/simulate/internal/realrun"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/experiment"
	"simulacrum/simtest/program"
	"simulacrum/simtest/sweep"
)

func experimentCommands(c *output.Console) *experiment.Commands {
	return &experiment.Commands{Console: c, Runner: program.With(runner.Scenarios{Hosts: realrun.Hosts{}}), Build: sweep.BuildHash, BuiltIn: experiments.Files()}
}

func compare(c *output.Console, args []string) int { return experimentCommands(c).Compare(args) }

func runExperiment(c *output.Console, args []string) int {
	return experimentCommands(c).Experiment(args)
}

func survive(c *output.Console, args []string) int { return experimentCommands(c).Survive(args) }
