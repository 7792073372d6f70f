package main

import (
	"flag"
	"fmt"
	"io"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/simtest/cli/output"
)

// printChecked prints the verdict on one file for people: the gravest first, each with
// its first example, or with all.
func printChecked(console *output.Console, r *checked, all bool) error {
	w := &strings.Builder{}
	fmt.Fprintf(w, "%s: %s\n", r.File, console.Paint(r.Exit, r.Outcome))
	fmt.Fprintf(w, "  %s, operations: %d, read as %s\n", r.Model, r.Operations, r.Format)
	for _, warning := range r.Warnings {
		fmt.Fprintf(w, "  warning: %s\n", warning)
	}
	if all {
		for _, remark := range r.Remarks {
			fmt.Fprintf(w, "  remark: %s\n", history.EscapeControls(remark))
		}
		if len(r.Ignored) > 0 {
			fmt.Fprintf(w, "  ignored: %s\n", history.EscapeControls(strings.Join(r.Ignored, ", ")))
		}
	}
	for _, v := range r.Verdicts {
		fmt.Fprintf(w, "  %s: %s: %s\n", v.Check, console.Paint(exitOf(v.Valid), v.Word()), output.OneLine(v.Summary))
		if text := v.Sensitivity.String(); text != "" {
			fmt.Fprintf(w, "    sensitivity: %s\n", text)
		}
		if v.Confirmed != "" {
			fmt.Fprintf(w, "    confirmed: %s\n", v.Confirmed)
		}
		for i, d := range v.Details {
			if i > 0 && !all {
				fmt.Fprintf(w, "    ... and %d more; -details prints all\n", len(v.Details)-i)
				break
			}
			printDetail(w, d, all)
		}
	}
	if r.Report != "" {
		fmt.Fprintf(w, "  report: %s\n", r.Report)
	}
	_, err := io.WriteString(console.Out, w.String())
	return err
}

// printDetail prints one example, cut to what fits a screen unless all is asked for.
func printDetail(w io.Writer, text string, all bool) {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	for i, l := range lines {
		if i == output.MaxDetailLines && !all {
			fmt.Fprintf(w, "    ... and %d more lines; -details prints all\n", len(lines)-i)
			return
		}
		if !all {
			l = output.Cut(l)
		}
		fmt.Fprintf(w, "    %s\n", l)
	}
}

// printLine prints the verdict on one of several files: its outcome, and by what.
func printLine(console *output.Console, r *checked) error {
	why := ""
	for _, v := range r.Verdicts {
		if v.Valid == checker.Worst(r.Verdicts...) {
			why = output.OneLine(v.Check + ": " + v.Summary)
			break
		}
	}
	for _, warning := range r.Warnings {
		why += "; warning: " + warning
	}
	if r.Report != "" {
		why += "; report: " + r.Report
	}
	_, err := fmt.Fprintf(console.Out, "%s: %s: %s\n", r.File, console.Paint(r.Exit, r.Outcome), why)
	return err
}

// elleFlags are names that elle-cli gives to flags of ours.
var elleNames = [][2]string{{"m", "model"}, {"f", "format"}, {"c", "consistency-models"}, {"a", "anomalies"}, {"d", "out"}, {"directory", "out"}, {"v", "details"}, {"verbose", "details"}}

// elleFlags lets the flags of elle-cli mean what they do there.
func elleFlags(f *flag.FlagSet) {
	for _, n := range elleNames {
		f.Var(f.Lookup(n[1]).Value, n[0], "")
	}
	f.Int("cycle-search-timeout", 0, "")
}

// printFlags lists the flags, and behind them those of elle-cli.
func printFlags(w io.Writer, f *flag.FlagSet) {
	own := flag.NewFlagSet("", flag.ContinueOnError)
	own.SetOutput(w)
	f.VisitAll(func(x *flag.Flag) {
		if x.Usage != "" {
			own.Var(x.Value, x.Name, x.Usage)
			own.Lookup(x.Name).DefValue = x.DefValue
		}
	})
	own.PrintDefaults()
	var names []string
	for _, n := range elleNames {
		names = append(names, "-"+n[0]+" is -"+n[1])
	}
	fmt.Fprintf(w, "\nas in elle-cli: %s;\n-cycle-search-timeout is accepted and has no effect: every cycle is found\n", output.Flow(names, 78))
}
