package experiment

import (
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

//go:embed survival.html
var survivalHTML string

// maxProblems is how many failed cells the terminal explains. The page explains all.
const maxProblems = 6

// publishSurvival writes the page and prints the result. A shard writes none.
func (c *Commands) publishSurvival(s *survival, asJSON bool) error {
	var err error
	if s.Shard == "" {
		s.Files = []string{filepath.Join(s.folder, "index.html"), filepath.Join(s.folder, "results.json")}
		err = writeAll(s.Files, []func(io.Writer) error{s.writePage, func(w io.Writer) error { return output.JSON(w, s, "  ") }})
	}
	if asJSON {
		return errors.Join(err, output.JSON(c.Console.Out, s, "  "))
	}
	_, printErr := io.WriteString(c.Console.Out, s.text(c.Console))
	return errors.Join(err, printErr)
}

// Header returns the titles of the layout's columns.
func (l *layout) Header() []string {
	return append([]string{"objectives", "outage", "data"}, l.Regions...)
}

// Conditions returns the layout's load and objectives in words.
func (l *layout) Conditions() string {
	load := fmt.Sprintf("%d requests/s", l.Rate)
	if l.Rate == 0 {
		load = "closed loop"
	}
	return load + "; " + strings.Join(l.Objectives, "; ")
}

// Texts returns the cell's values for the columns of layout.Header. A nil cell has none.
func (c *survivalCell) Texts(l *layout) []string {
	texts := make([]string, len(l.Header()))
	switch {
	case c == nil:
		texts[0] = "no such place"
		return texts
	case c.Runs == 0:
		texts[0] = "not run"
		return texts
	}
	texts[0], texts[1], texts[2] = c.Objectives.String(), noValue, c.Data
	if texts[0] == verdictMet && c.Exit != run.ExitOK {
		texts[0] = "CHECK FAILED"
	}
	if c.Outage != nil {
		texts[1] = fmt.Sprintf("%.1f s", *c.Outage)
	}
	for i, f := range c.Regions {
		if texts[3+i] = noValue; f.P90 != nil {
			texts[3+i] = formatNumber(*f.P90, nil, "ms")
		}
	}
	return texts
}

// Legend returns the sentences that explain the table.
func (s *survival) Legend() []string {
	return []string{
		fmt.Sprintf("Each failure hits the nodes of its place from T+%v to T+%v; clients stay up, and can reach the other nodes.", s.Schedule.Start, s.Schedule.End),
		"A destroyed zone or region loses its disks and never returns. Data is LOST if a range loses its quorum with them.",
		fmt.Sprintf("Objectives apply from T+%v on, to all clients and to those of each region. The outage is the longest of any region.", s.Schedule.Warmup),
		fmt.Sprintf("Under a region is the p90 of its clients' answered requests from the failure's last %v. Figures are the worst of %s.", steadyTime, checker.Plural(s.Seeds, "seed")),
	}
}

// Losses returns a sentence for each cell that lost data with its disks.
func (s *survival) Losses() (sentences []string) {
	for _, p := range s.Problems() {
		if len(p.Lost) > 0 {
			sentences = append(sentences, p.Title+": "+strings.Join(p.Lost, ", "))
		}
	}
	return sentences
}

// survivalProblem is a cell whose runs did not all pass.
type survivalProblem struct {
	Title string
	*survivalCell
}

// Problems returns the cells that did not pass, the gravest first.
func (s *survival) Problems() (problems []survivalProblem) {
	for i, l := range s.Layouts {
		for _, row := range s.Rows {
			if cell := row.Cells[i]; cell != nil && cell.Exit != run.ExitOK {
				problems = append(problems, survivalProblem{l.Label + ", " + row.Name, cell})
			}
		}
	}
	slices.SortStableFunc(problems, func(a, b survivalProblem) int {
		switch {
		case a.Exit == b.Exit:
			return 0
		case run.Gravest(a.Exit, b.Exit) == a.Exit:
			return -1
		}
		return 1
	})
	return problems
}

// grid returns the table of the terminal. Its header has the layouts, and its first row their columns.
func (s *survival) grid() grid {
	g := grid{Header: []string{""}, Rows: [][]string{{"failure"}}}
	for _, l := range s.Layouts {
		g.Header = append(append(g.Header, l.Label), make([]string, len(l.Header())-1)...)
		g.Rows[0] = append(g.Rows[0], l.Header()...)
	}
	for _, row := range s.Rows {
		texts := []string{row.Name}
		for i, cell := range row.Cells {
			texts = append(texts, cell.Texts(s.Layouts[i])...)
		}
		g.Rows = append(g.Rows, texts)
	}
	return g
}

// text returns the result for a terminal. It starts with the conditions, also for a shard, and ends
// with the verdicts and the command that repeats it.
func (s *survival) text(c *output.Console) string {
	w := &strings.Builder{}
	for _, l := range s.Layouts {
		fmt.Fprintf(w, "%s: %s\n", l.Label, l.Conditions())
	}
	if s.Shard != "" {
		fmt.Fprintf(w, "This was shard %s, with %s. Failures last from T+%v to T+%v. Run the command without -shard for the results of all shards.\n",
			s.Shard, checker.Plural(s.Runs, "run"), s.Schedule.Start, s.Schedule.End)
		printProgress(w, s.Runs, s.Reused, s.NotRun, s.Twice)
		return w.String() + s.Command + "\n"
	}
	printGrids(w, s.grid())
	fmt.Fprintf(w, "\n%s\n", strings.Join(s.Legend(), "\n"))
	if losses := s.Losses(); len(losses) > 0 {
		fmt.Fprintf(w, "\nlost data\n  %s\n", strings.Join(losses, "\n  "))
	}
	problems := s.Problems()
	for _, p := range problems[:min(len(problems), maxProblems)] {
		first, rest, _ := strings.Cut(p.Problem, "; ")
		if rest != "" {
			first += "; ..."
		}
		fmt.Fprintf(w, "\n%s: %s\n  %s\n", p.Title, first, p.Command)
	}
	if more := len(problems) - maxProblems; more > 0 {
		fmt.Fprintf(w, "\nThe page explains %d more.\n", more)
	}
	fmt.Fprintln(w)
	for _, warning := range s.Warnings {
		fmt.Fprintln(w, "warning:", warning)
	}
	printProgress(w, s.Runs, s.Reused, s.NotRun, s.Twice)
	fmt.Fprintf(w, "page %s, with results.json beside it\n", s.Files[0])
	for _, l := range s.Layouts {
		exit := s.Exit
		if l.Survives {
			exit = run.ExitOK
		}
		fmt.Fprintf(w, "%s: %s\n", l.Label, c.Paint(exit, l.Summary))
	}
	return w.String() + s.Command + "\n"
}

func (s *survival) writePage(w io.Writer) error {
	link := func(file string) (string, error) {
		relative, err := filepath.Rel(s.folder, file)
		return filepath.ToSlash(relative), err
	}
	t, err := template.New("survival").Funcs(template.FuncMap{"link": link, "split": strings.Split}).Parse(survivalHTML)
	if err != nil {
		return err
	}
	survivors := 0
	for _, l := range s.Layouts {
		if l.Survives {
			survivors++
		}
	}
	headline := fmt.Sprintf("Layouts that survive every failure: %d of %d", survivors, len(s.Layouts))
	if len(s.Layouts) == 1 {
		headline, _, _ = strings.Cut(s.Layouts[0].Summary, ":")
		headline = s.Layouts[0].Label + " " + headline
	}
	return t.Execute(w, struct {
		frame
		Headline string
		Result   *survival
	}{newFrame(s.Exit), headline, s})
}
