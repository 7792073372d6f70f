package experiment

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"text/tabwriter"

	"simulacrum/checker"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// publish writes the report's files and prints it. A shard writes none, since it has only some results.
func (c *Commands) publish(r *report, folder string, asJSON bool) error {
	var err error
	if r.Shard == "" {
		err = r.writeFiles(folder)
	}
	if asJSON {
		return errors.Join(err, output.JSON(c.Console.Out, r, "  "))
	}
	_, printErr := io.WriteString(c.Console.Out, r.text(c.Console))
	return errors.Join(err, printErr)
}

func (r *report) writeFiles(folder string) error {
	if err := run.CheckFolder(folder); err != nil {
		return err
	}
	r.Files = []string{filepath.Join(folder, "index.html"), filepath.Join(folder, "results.csv"), filepath.Join(folder, "results.json")}
	writers := []func(io.Writer) error{r.writePage, r.writeCSV, func(w io.Writer) error { return output.JSON(w, r, "  ") }}
	if len(r.chart) > 0 && len(r.Seeds) > 0 {
		r.Files, writers = append(r.Files, filepath.Join(folder, "chart.svg")), append(writers, r.writePicture)
	}
	return writeAll(r.Files, writers)
}

// writeAll writes each file with the writer at its index.
func writeAll(files []string, writers []func(io.Writer) error) error {
	for i, write := range writers {
		var data bytes.Buffer
		if err := write(&data); err != nil {
			return err
		}
		if err := writeFile(files[i], data.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// writeFile replaces a file atomically unless it has the data already, since shards share a folder.
func writeFile(name string, data []byte) error {
	if old, err := os.ReadFile(name); err == nil && bytes.Equal(old, data) {
		return nil
	}
	temporary := fmt.Sprintf("%s.%08x.tmp", name, rand.Uint32())
	err := os.WriteFile(temporary, data, 0o666)
	if err == nil {
		err = os.Rename(temporary, name)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(temporary))
	}
	return nil
}

// writeCSV writes one record for each variant and measure that has a value. The column max
// exists only if some measure asks for it.
func (r *report) writeCSV(w io.Writer) error {
	header := append([]string{"variant"}, r.Axes...)
	records := [][]string{append(header, "measure", "metric", "operation", "region", "phase", "unit", "n", "mean", "ci95")}
	if r.hasMaxima {
		records[0] = append(records[0], "max")
	}
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	for i, v := range r.Variants {
		for _, each := range r.Rows {
			e, margin := each.Estimates[i], ""
			if e == nil {
				continue
			}
			if e.Margin != nil {
				margin = number(*e.Margin)
			}
			record := append([]string{v.Label}, v.Cases...)
			record = append(record, each.Name, each.Metric, each.Operation, each.Region, each.Phase, each.Unit, strconv.Itoa(e.N), number(e.Mean), margin)
			switch {
			case e.Max != nil:
				record = append(record, number(*e.Max))
			case r.hasMaxima:
				record = append(record, "")
			}
			records = append(records, record)
		}
	}
	for _, record := range records {
		for i, cell := range record {
			record[i] = escapeFormula(cell)
		}
	}
	return csv.NewWriter(w).WriteAll(records)
}

var decimalNumber = regexp.MustCompile(`^-?[0-9]+(\.[0-9]+)?(e[-+]?[0-9]+)?$`)

// escapeFormula puts an apostrophe before a cell that a spreadsheet would evaluate. Some spreadsheets
// trim white space first. A negative number stays a number.
func escapeFormula(cell string) string {
	if strings.IndexAny(strings.TrimSpace(cell), "=+-@") == 0 && !decimalNumber.MatchString(cell) || strings.IndexAny(cell, "\t\r") == 0 {
		return "'" + cell
	}
	return cell
}

// Limits of the table of differences in a terminal.
const (
	maxDifferences     = 12
	maxDifferenceWidth = 48
)

// text returns the report for a terminal. As with a sweep, the last line is the command that repeats it.
func (r *report) text(c *output.Console) string {
	w := &strings.Builder{}
	headline := fmt.Sprintf("%s: %s: %s\n", r.Name, checker.Plural(r.Runs, "run"), c.Paint(r.shownExit(), r.Headline()))
	fmt.Fprint(w, headline)
	if r.Quick != "" {
		fmt.Fprintln(w, r.Quick)
	}
	if r.Parity != nil {
		fmt.Fprintln(w, r.Parity.Summary)
		printGrids(w, r.differenceGrid(maxDifferences, maxDifferenceWidth))
	}
	printGrids(w, r.grids()...)
	if r.Shard != "" {
		fmt.Fprintf(w, "\nThis was shard %s, measured from T+%v on. Run the command without -shard for the results of all shards.\n", r.Shard, r.warmup)
	} else {
		fmt.Fprintf(w, "\n%s\n", r.legend())
	}
	r.printFindings(w)
	for _, f := range r.Failures {
		fmt.Fprintf(w, "\n%s\n  %s\n", f.Verdict, f.Command)
	}
	fmt.Fprintln(w)
	for _, warning := range r.Warnings {
		fmt.Fprintln(w, "warning:", warning)
	}
	printProgress(w, r.Runs, r.Reused, r.NotRun, r.Twice)
	if len(r.Files) > 0 {
		var others []string
		for _, file := range r.Files[1:] {
			others = append(others, filepath.Base(file))
		}
		last := len(others) - 1
		fmt.Fprintf(w, "page %s, with %s and %s beside it\n", r.Files[0], strings.Join(others[:last], ", "), others[last])
	}
	if r.shownExit() != run.ExitOK {
		fmt.Fprint(w, headline)
	}
	fmt.Fprintln(w, r.Command)
	return w.String()
}

// shownExit returns the exit code whose colour the headline has. A caveat keeps it from being green.
func (r *report) shownExit() int {
	if r.Exit == run.ExitOK && r.Caveat != "" {
		return run.ExitUnknown
	}
	return r.Exit
}

func (r *report) printFindings(w io.Writer) {
	if len(r.Expectations) > 0 {
		fmt.Fprintln(w, "\nexpectations")
	}
	for _, f := range r.Expectations {
		fmt.Fprintf(w, "  %s: %s\n    expected %s; measured: %s\n", f.Verdict, f.Doc, f.Expected, f.Measured())
	}
	if len(r.Published) > 0 {
		fmt.Fprintln(w, "\npublished figures")
	}
	for _, f := range r.Published {
		fmt.Fprintf(w, "  %s: %s\n    published: %s (%s)\n    measured: %s\n", f.Verdict, f.Doc, f.Expected, f.Source, f.Measured())
		if f.Bounds != "" {
			fmt.Fprintf(w, "    counts as met: %s\n", f.Bounds)
		}
	}
}

// printProgress prints whether runs were repeated, how many results were reused, and how many are missing.
func printProgress(w io.Writer, runs, reused, notRun int, twice bool) {
	if twice {
		fmt.Fprintln(w, "each run was made twice, and the traces were compared")
	}
	if reused > 0 {
		fmt.Fprintf(w, "%d results were reused from an earlier sweep with the same build and inputs\n", reused)
	}
	if notRun > 0 {
		fmt.Fprintf(w, "%d of %d runs are missing; the same command resumes them\n", notRun, notRun+runs)
	}
}

// printGrids prints tables with aligned columns, each after an empty line. It skips empty tables.
func printGrids(w io.Writer, grids ...grid) {
	var aligned strings.Builder
	t := tabwriter.NewWriter(&aligned, 0, 8, 2, ' ', 0)
	for _, g := range grids {
		if len(g.Rows) == 0 {
			continue
		}
		for _, cells := range append([][]string{make([]string, len(g.Header)), g.Header}, g.Rows...) {
			for _, cell := range cells {
				fmt.Fprint(t, oneLine(cell), "\t")
			}
			fmt.Fprintln(t)
		}
	}
	t.Flush()
	for line := range strings.Lines(aligned.String()) {
		fmt.Fprintln(w, strings.TrimRight(line, " \n"))
	}
}
