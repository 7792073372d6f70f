package flags

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"path/filepath"
	"runtime"
	"strings"

	"simulacrum/simtest/run"
)

// storedFlags returns the flags of the subcommand shrink or explain. They are some of those of a run.
func storedFlags(o *Options, command string) *flag.FlagSet {
	budget := "wall `time` after which no more runs start (default: no limit)"
	if command == "explain" {
		budget = "wall `time` after which no more runs start (default 3m)"
	}
	all, f := flagsInto(o), flag.NewFlagSet(command, flag.ContinueOnError)
	f.SetOutput(io.Discard)
	for _, each := range [][2]string{
		{"budget", budget},
		{"jobs", "`runs` at the same time (default: as many as there are CPUs)"},
		{"known", "pass over the findings whose names contain this `text`; may be repeated"},
		{"json", "print the result as JSON"},
		{"details", "print the topology, every fault and every check, instead of the summary"},
		{"out", "`folder` for the new run (default: the one that contains RUN)"},
		{"reference", "the `URL` with which the run was made"},
	} {
		f.Var(all.Lookup(each[0]).Value, each[0], each[1])
	}
	return f
}

// PrintStoredUsage prints the flags of the subcommand shrink or explain.
func PrintStoredUsage(w io.Writer, command string) {
	f := storedFlags(&Options{}, command)
	f.SetOutput(w)
	f.PrintDefaults()
}

// ParseStored reads the arguments of the subcommand shrink or explain, and returns the run that they
// name. flag.ErrHelp means that help was asked for. The caller continues with UseStored.
func ParseStored(command string, args []string) (o *Options, source string, err error) {
	o = &Options{Jobs: runtime.GOMAXPROCS(0)}
	f := storedFlags(o, command)
	o.Shrink, o.Explain = command == "shrink", command == "explain"
	o.watchRepeats(f)
	var sources []string
	// Flags may follow the run too.
	for err = f.Parse(args); err == nil && f.NArg() > 0; err = f.Parse(f.Args()[1:]) {
		sources = append(sources, f.Arg(0))
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		return nil, "", err
	case err != nil:
		return nil, "", &run.UsageError{What: err.Error(), Remedy: fmt.Sprintf("simulate help %s lists the flags", command)}
	case len(sources) != 1:
		return nil, "", &run.UsageError{What: command + " needs one run", Remedy: "name the folder of a run, such as simulate-out/default-1"}
	}
	given := map[string]bool{}
	f.Visit(func(fl *flag.Flag) { given[fl.Name] = true })
	o.warnOfUnusedFlags(given)
	return o, sources[0], o.validate(given)
}

// UseStored makes the options those of a stored run. file is its scenario.
func (o *Options) UseStored(file string, seed uint64) {
	o.Scenarios, o.First, o.Last, o.Seeded = []string{file}, seed, seed, true
	folder := strings.TrimSuffix(file, filepath.Ext(file))
	if filepath.Base(file) == run.PinnedFile {
		folder = filepath.Dir(file)
	}
	if name := filepath.Base(folder); name == "." || name == ".." {
		absolute, _ := filepath.Abs(folder) // without a working directory, the file could not have been read
		folder = cmp.Or(absolute, folder)
	}
	o.Out = cmp.Or(o.Into, filepath.Dir(folder))
	o.Stored = filepath.Join(o.Out, filepath.Base(folder))
}
