package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/verify"
	"simulacrum/internal/verdict/recorded"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

const checkHead = `usage: simulate check -model M [flags] FILE...

Checks recorded histories, from a run of the simulator or from another test such as
Jepsen. It prints the verdict first, then explains the first example.

  simulate check -model register simulate-out/default-7
  simulate check -model list-append store/latest
  zcat history.edn.gz | simulate check -model cas-register -

A FILE may also be a Jepsen store folder, a report of etcd's robustness tests, a run's
output folder, or - for standard input. It may be compressed with gzip or zstd, and
encoded in UTF-8, or in UTF-16 with a byte-order mark. Values, keys and client names may
have any type. A check needs up to 16 times the size of the text in memory. The limits
are 32 GB of text, and 64 MB and 100 levels of nesting in one event.

With -partial true the history may lack operations, and no model reports a violation
that a missing operation could explain. With -partial false it is complete, which is the
default for jsonl, plume and awdit. For other formats, rw-register takes one value of a key
that no operation wrote as its initial value, and says unknown unless that is 0.

A history without invocations has the order of each client's operations, but not their
real-time order. A model that needs real time then finds a violation or says unknown.

-details names each field, line and flag that was ignored. One that could change the
verdict is an error, or makes it unknown. Independent objects have a :key, or values of
the form [key value].

A history that simulate wrote can mix several kinds of keys. The default workload, for
example, has registers, counters and sets. A model then checks only the keys of its kind.
Whether clocks exceeded their maximum offset is read from the results.json next to the
history, or set with -skewed.

exit codes: 0 ok, 1 internal error, 2 usage, 3 violation, 6 unknown, 7 vacuous (too few
            operations to check); with several files the most severe counts: 3, then 2
            for a file that cannot be read
`

// checking are the arguments of simulate check, read.
type checking struct {
	program  string // how this one is called, for the command in reports
	model    recorded.Model
	format   history.Format // "" to detect it from the content
	options  recorded.Options
	partial  string // "", "true" or "false"
	keys     string
	rename   string // as given
	renaming history.Renaming
	json     bool
	verbose  bool
	out      string // folder for reports; "": none are written
	files    []string
	// cycleTimeout is set if elle-cli's -cycle-search-timeout was given.
	cycleTimeout bool
	analysis     sweep.Histories
}

// checked is what the check of one file gave; its JSON form is the output of -json.
type checked struct {
	File       string            `json:"file"`
	Format     history.Format    `json:"format"`
	Model      string            `json:"model"`
	Operations int               `json:"operations"`
	Exit       int               `json:"exit"`
	Outcome    string            `json:"outcome"`
	Verdicts   []checker.Verdict `json:"verdicts"`
	Warnings   []string          `json:"warnings,omitempty"`
	Remarks    []string          `json:"remarks,omitempty"`
	Ignored    []string          `json:"ignored,omitempty"` // what the file contains that cannot change the verdict
	Report     string            `json:"report,omitempty"`  // the page that was written
	history    *history.History
}

// check runs simulate check and returns its exit code. If a file cannot be read, it prints the error
// and continues with the others.
func check(console *output.Console, args []string) int {
	c, err := parseCheck(args, console.Out)
	if errors.Is(err, flag.ErrHelp) {
		return console.Done(nil)
	}
	if err != nil {
		return console.Done(err)
	}
	if os.Getenv("GOGC") == "" {
		// What simulations need (package roomy) would keep five times the history.
		debug.SetGCPercent(100)
	}
	c.program = console.Name()
	var account run.Account
	for _, file := range c.files {
		r, err := c.safely(console.In, file)
		if err == nil && c.out != "" {
			if unwritten := c.write(r, file); unwritten != nil { // the verdict still counts
				fmt.Fprintln(console.Err, "simulate:", unwritten)
				account.Refused, r.Report = true, ""
			}
		}
		if usage := (*run.UsageError)(nil); errors.As(err, &usage) {
			fmt.Fprintln(console.Err, "simulate:", err)
			account.Refused = true
			c.analysis.Refuse(err)
			continue // the others can still be judged
		}
		if err != nil {
			return console.Done(err)
		}
		account.Add(r.Exit)
		switch {
		case !c.json && len(c.files) > 1 && !c.verbose:
			err = printLine(console, r)
		case !c.json:
			err = printChecked(console, r, c.verbose)
		case len(c.files) > 1:
			err = output.JSON(console.Out, r, "")
		default:
			err = output.JSON(console.Out, r, "  ")
		}
		if err != nil {
			return console.Done(err)
		}
	}
	if err := c.writeAnalysis(console, account.Exit()); err != nil {
		fmt.Fprintln(console.Err, "simulate:", err)
		account.Refused = true
	}
	return console.Exit(account)
}

// parseCheck reads the arguments; flags may stand before, between and after files.
func parseCheck(args []string, stdout io.Writer) (*checking, error) {
	c := &checking{}
	f := flag.NewFlagSet("simulate check", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	model := f.String("model", "", "the model to check: one of the `models` below")
	format := f.String("format", "", "the file format: one of the `formats` below (default: detected from the content)")
	f.Func("partial", "`true or false`: whether the history may lack operations (see above for the default)", func(s string) error {
		if c.partial = s; s != "true" && s != "false" {
			return fmt.Errorf("%q is neither true nor false", s)
		}
		return nil
	})
	for _, name := range []string{"consistency", "consistency-models"} {
		f.Func(name, "comma-separated `names` of the consistency models below that transactions must satisfy (default no-stale-reads)", func(s string) error {
			c.options.Consistency = c.options.Consistency.And(commas(s)...)
			return nil
		})
	}
	f.Func("anomalies", "comma-separated `names` of anomalies to forbid in addition to -consistency, or without it the only ones; -name allows one", func(s string) error {
		c.options.Anomalies = c.options.Anomalies.And(commas(s)...)
		return nil
	})
	f.Func("total", "the `sum` of all accounts of a bank (default: that of the first read of all accounts)", func(s string) error {
		var ok bool
		if c.options.Total, ok = new(big.Rat).SetString(s); !ok {
			return fmt.Errorf("%q is not a number", s)
		}
		return nil
	})
	f.Func("initial", "the `value` of every register or counter before the first write, in EDN: 0, :free, \"text\" (default: absent)", func(s string) error {
		if c.options.Initial = strings.TrimSpace(s); c.options.Initial == "" {
			return errors.New(`the value is empty; write nil for an absent key, or "" with its quotes for an empty string`)
		}
		return nil
	})
	f.Func("min-read-back", fmt.Sprintf("the `percentage` of acknowledged writes that must be read back, or the verdict is unknown; 0 also accepts failed final reads (default %d)", recorded.DefaultMinReadBack), c.setMinReadBack)
	f.BoolVar(&c.options.Duplicates, "duplicates", false, "a read of a set or of broadcast messages may have an element twice, as with delivery at least once")
	f.Var(&c.options.Waive, "waive", checker.WaiveUsage)
	f.BoolVar(&c.options.Skewed, "skewed", false, "the database's clocks exceeded their maximum offset, so reads may be stale")
	f.StringVar(&c.keys, "keys", "", "check only keys that match this `pattern`, where * matches any text")
	f.Func("rename", "comma-separated `pairs` FROM=TO that map the file's operation names to the model's; FROM=skip leaves an operation out", c.addRenaming)
	f.IntVar(&c.options.Steps, "steps", recorded.DefaultSteps, "`limit` on the steps of the linearizability search for each 1,000 operations of a key; beyond it the verdict is unknown")
	f.BoolVar(&c.json, "json", false, "print the verdicts as JSON, one line per file if there are several")
	f.BoolVar(&c.verbose, "details", false, "print all findings, and the remarks that cannot change the verdict, also when there are several files")
	f.StringVar(&c.out, "out", "", "write a report with pictures and certificates to this `folder`, or an analysis of all files with a subfolder for each")
	elleFlags(f)
	for rest := args; ; {
		if err := f.Parse(rest); err != nil {
			if errors.Is(err, flag.ErrHelp) {
				printCheckHelp(stdout, f)
				return nil, err
			}
			return nil, &run.UsageError{What: err.Error(), Remedy: "simulate check -help lists the flags"}
		}
		if rest = f.Args(); len(rest) == 0 {
			break
		}
		c.files, rest = append(c.files, rest[0]), rest[1:]
	}
	f.Visit(func(given *flag.Flag) { c.cycleTimeout = c.cycleTimeout || given.Name == "cycle-search-timeout" })
	return c, c.resolve(*model, *format)
}

func (c *checking) setMinReadBack(text string) error {
	percent, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	if err != nil {
		return fmt.Errorf("%q is not a percentage, such as 80", text)
	}
	c.options.MinReadBack, c.options.HasMinReadBack = percent, true
	return nil
}

// addRenaming adds the pairs of one -rename flag.
func (c *checking) addRenaming(pairs string) (err error) {
	c.rename = strings.TrimPrefix(c.rename+","+pairs, ",")
	c.renaming, err = history.ParseRenaming(c.rename)
	return err
}

// commas takes a list of names apart. Elle's names may have the colon of a keyword.
func commas(s string) []string {
	var names []string
	for _, name := range strings.FieldsFunc(s, func(r rune) bool { return r == ',' || r == ' ' }) {
		names = append(names, strings.Replace(name, ":", "", 1))
	}
	return names
}

// resolve finds the model and the format, and what is missing.
func (c *checking) resolve(model, format string) (err error) {
	if model == "" {
		return &run.UsageError{What: "no model", Remedy: "choose a model with -model; simulate check -help lists them"}
	}
	if c.model, err = recorded.Find(model); err != nil {
		return &run.UsageError{What: err.Error()}
	}
	if err := c.model.Accepts(c.options); err != nil {
		return &run.UsageError{What: err.Error()}
	}
	if format != "" {
		if c.format, err = history.ParseFormat(format); err != nil {
			return &run.UsageError{What: err.Error()}
		}
	}
	if len(c.files) == 0 {
		return &run.UsageError{What: "no file to check", Remedy: "name at least one file after the flags"}
	}
	if len(c.files) > 1 && c.out != "" {
		if a, b := run.SameFolder(c.files, filepath.Base); a != "" {
			return &run.UsageError{What: fmt.Sprintf("the reports on %s and %s would share one folder below %s", a, b, c.out), Remedy: "check them one at a time, each with its own -out"}
		}
	}
	if c.options.Steps < 1 {
		return &run.UsageError{What: "-steps must be at least 1"}
	}
	return c.spare()
}

// spare returns an error if a report would replace one of the histories, or the report of its run.
func (c *checking) spare() error {
	if c.out == "" {
		return nil
	}
	for _, file := range c.files {
		file, _ = recorded.Locate(file)
		real, err := filepath.EvalSymlinks(file)
		if err != nil {
			continue // for judge to say
		}
		// With several files the analysis goes into the folder itself, where a run may have its report.
		isRunFolder := filepath.Base(real) == "history.jsonl" || filepath.Base(real) == "history.edn"
		for _, other := range c.files {
			if sameFile(filepath.Dir(real), c.folder(other)) || isRunFolder && sameFile(filepath.Dir(real), c.out) {
				return &run.UsageError{What: fmt.Sprintf("the report would overwrite files next to %s", file), Remedy: "name another folder with -out"}
			}
		}
	}
	return nil
}

// sameFile reports whether two names are of one file or folder that exists.
func sameFile(a, b string) bool {
	x, err := os.Stat(a)
	if err != nil {
		return false
	}
	y, err := os.Stat(b)
	return err == nil && os.SameFile(x, y)
}

// folder is where the report on a file goes.
func (c *checking) folder(file string) string {
	if len(c.files) > 1 {
		return filepath.Join(c.out, filepath.Base(file))
	}
	return c.out
}

// printCheckHelp prints what there is to say.
func printCheckHelp(w io.Writer, f *flag.FlagSet) {
	fmt.Fprint(w, checkHead)
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "\nmodels:")
	for _, m := range recorded.Models() {
		fmt.Fprintf(t, "  %s\t%s\n", m.Name, m.Doc)
	}
	fmt.Fprintln(t, "\nformats:")
	for _, x := range history.Formats() {
		fmt.Fprintf(t, "  %s\t%s\n", x, x.Doc())
	}
	t.Flush()
	fmt.Fprint(w, recorded.ConsistencyHelp())
	fmt.Fprintln(w, "\nflags:")
	printFlags(w, f)
}

// safely turns a panic of a reader or checker into an internal error, with the
// stack.
func (c *checking) safely(stdin io.Reader, file string) (r *checked, err error) {
	defer func() {
		if p := recover(); p != nil {
			r, err = nil, fmt.Errorf("%s: panic: %v\n\n%s", file, p, debug.Stack())
		}
	}()
	return c.judge(stdin, file)
}

// judge reads one file and checks it. A mistake in the file or the flags is a *run.UsageError.
func (c *checking) judge(stdin io.Reader, file string) (*checked, error) {
	f, err := recorded.OpenRenamed(file, stdin, c.format, c.model.Shape, c.renaming)
	if err != nil {
		return nil, placed(f.Path, err)
	}
	h, ignored := recorded.Only(f.History, c.keys), f.History.Ignored
	if n := countSteps(f.History) - countSteps(h); n > 0 {
		ignored = append(ignored, fmt.Sprintf("steps on keys that do not match -keys (%d)", n))
	}
	o := c.options
	o.Partial = !f.Format.Complete()
	o.Skewed = o.Skewed || f.Skewed
	if c.partial != "" {
		o.Partial, o.Incomplete = c.partial == "true", c.partial == "true"
	}
	r := &checked{File: f.Path, Format: f.Format, Model: c.model.Name, Operations: len(h.Ops),
		Ignored: slices.Concat(ignored, c.model.Ignored(h), c.ignoredFlags(h)), history: h}
	if r.Verdicts, err = c.model.Judge(h, o); err != nil {
		usage := &run.UsageError{File: f.Path, What: err.Error()}
		if refused := (*recorded.OpError)(nil); errors.As(err, &refused) {
			usage.Line, usage.Remedy = f.History.Lines[refused.ID], refused.Remedy
		}
		return nil, usage
	}
	for _, v := range r.Verdicts {
		if v.Check == verify.Evidence {
			return nil, fmt.Errorf("%s: %s", f.Path, v.Summary)
		}
	}
	remarks := checker.Remarks{}.With(r.Verdicts...)
	r.Warnings, r.Remarks = remarks.Warnings(o.Waive), slices.Concat(h.Warnings, remarks.Details())
	r.Exit = exitOf(checker.Worst(r.Verdicts...))
	r.Outcome = checker.Worst(r.Verdicts...).String()
	return r, nil
}

// ignoredFlags returns the given flags that have no effect on the check of a history.
func (c *checking) ignoredFlags(h *history.History) []string {
	given := c.options
	given.Incomplete = c.partial != ""
	flags := c.model.IgnoredOptions(h, given)
	if c.cycleTimeout {
		flags = append(flags, "flag -cycle-search-timeout")
	}
	return flags
}

func countSteps(h *history.History) (n int) {
	for i := range h.Ops {
		n += len(h.Ops[i].Actions)
	}
	return n
}

// exitOf returns the exit code of a verdict.
func exitOf(v checker.Valid) int { return run.Verdict{Verdict: v.String()}.Exit() }

// atLine is how readers begin their errors.
var atLine = regexp.MustCompile(`^(?:history )?line (\d+):? `)

// placed gives an error of a reader its file and line.
func placed(file string, err error) error {
	u := &run.UsageError{File: file, What: err.Error()}
	if m := atLine.FindStringSubmatch(u.What); m != nil {
		u.Line, _ = strconv.Atoi(m[1])
		u.What = u.What[len(m[0]):]
	}
	return u
}
