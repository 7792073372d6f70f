package main

import (
	"fmt"
	"runtime/debug"
	"strings"

	"simulacrum/internal/base/modpath"
	"simulacrum/simtest/cli/output"
)

// version prints which build this is: the version of the module, and the commit where
// the go command knew it.
func version(c *output.Console, _ []string) int {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		fmt.Fprintln(c.Out, "simulate, of an unknown build")
		return c.Done(nil)
	}
	module := &info.Main
	for _, m := range info.Deps { // built in another module
		if m.Path == modpath.Path {
			module = m
		}
	}
	if module.Replace != nil {
		module = module.Replace
	}
	line := []string{"simulate " + strings.Trim(module.Version, "()"), info.GoVersion}
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			line = append(line, "commit "+s.Value)
		case s.Key == "vcs.modified" && s.Value == "true":
			line = append(line, "with changes")
		}
	}
	fmt.Fprintln(c.Out, strings.Join(line, ", "))
	return c.Done(nil)
}
