package analysis

import (
	"bytes"
	_ "embed" // for the page and its style
	"fmt"
	"html/template"
	"slices"
	"strings"

	"simulacrum/internal/verdict/guarantee"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/cli/output"
)

//go:embed page.html
var pageHTML string

//go:embed page.css
var pageCSS string

// page is what the template sees.
type page struct {
	*Document
	Style        template.CSS
	Policy       template.HTMLAttr
	Class, Glyph string
	// Measured are the failures that have distributions.
	Measured []failureKind
}

// HTML returns the document as one page, which has no script and loads nothing.
func (d *Document) HTML() ([]byte, error) {
	t, err := template.New("analysis").Funcs(template.FuncMap{
		"number": number[int], "number64": number[int64], "counted": counted, "list": list, "shorten": shorten, "method": guarantee.Method,
		"ordinal": func(i int) int { return i + 1 },
		"percent": func(part, whole int) int { return 100 * part / whole },
	}).Parse(pageHTML)
	if err != nil {
		return nil, err
	}
	p := page{Document: d, Class: classOf(d.Exit)}
	p.Glyph = map[string]string{"ok": "✓", "unknown": "?", "vacuous": "∅", "violation": "✕"}[p.Class]
	p.Style, p.Policy = report.StylesheetWith(pageCSS)
	p.Measured = slices.DeleteFunc(d.Failures(), func(kind failureKind) bool { return kind.Measured() == 0 })
	var text bytes.Buffer
	err = t.Execute(&text, p)
	return text.Bytes(), err
}

// Limits of the short form, which must fit a comment on a pull request.
const (
	maxMarkdownFindings = 10
	maxMarkdownRows     = 40
)

// Markdown returns the short form: the summary, the findings, the matrix, the author's text and the limits.
func (d *Document) Markdown() string {
	w := &strings.Builder{}
	fmt.Fprintf(w, "### %s\n\n", output.Markdown(d.DatedTitle()))
	fmt.Fprintf(w, "**%s: %s**\n\n", d.Count(d.Runs), d.Outcome())
	for _, s := range d.Summary() {
		fmt.Fprintf(w, "- **%s.** %s\n", s.Label, output.Markdown(s.Text))
	}
	findings := [][]string{{"finding", "reason", "rate", "smallest example", "command"}}
	for _, f := range d.Findings {
		outcome := f.Outcome
		if f.Known {
			outcome = "known " + outcome
		}
		reason := outcome + ": " + f.Reason
		if split := f.Split(); split != "" {
			reason += " (" + split + ")"
		}
		for _, alias := range f.Aliases {
			reason += "; also as: " + alias.Name
		}
		findings = append(findings, []string{f.Title(), reason, number(f.Failed) + " of " + number(f.Runs), d.Name(f.Smallest), f.Command})
	}
	writeTable(w, findings, maxMarkdownFindings)
	matrix := [][]string{{"guarantee", "all " + d.Units()}}
	for _, kind := range d.Failures() {
		matrix[0] = append(matrix[0], string(kind.Name))
	}
	for _, row := range d.Matrix {
		cells := []string{row.Guarantee, row.All.Text()}
		for _, entry := range row.Under {
			cells = append(cells, entry.Text())
		}
		matrix = append(matrix, cells)
	}
	writeTable(w, matrix, maxMarkdownRows)
	if len(d.Matrix) > 0 {
		fmt.Fprintf(w, "\nThe cells count %s: ✓ held, ✕ violated, ? undecided.\n", d.Units())
	}
	d.writeCommentary(w)
	fmt.Fprintf(w, "\n%s\n\nCommand: %s\n", output.Markdown(strings.Join(d.Limits(), " ")), output.Markdown(shorten(d.Command)))
	if d.Traces != "" {
		fmt.Fprintf(w, "\ntraces %s\n", d.Traces)
	}
	return w.String()
}

// DatedTitle returns the title with the day of the sweep.
func (d *Document) DatedTitle() string {
	if d.Date == "" {
		return d.Title()
	}
	return d.Title() + " (" + d.Date + ")"
}

// writeCommentary writes the author's text, and then the heading of the limits if there was any.
func (d *Document) writeCommentary(w *strings.Builder) {
	c := &d.Commentary
	if len(c.Background) > 0 {
		fmt.Fprintf(w, "\n#### %s\n%s", backgroundHeading, c.Background.Markdown())
	}
	for _, s := range c.Sections {
		fmt.Fprintf(w, "\n#### %s\n", output.Markdown(s.Heading))
		if !slices.ContainsFunc(d.Findings, s.isAbout) {
			w.WriteString("\nNo finding of this sweep has this title.\n")
		}
		w.WriteString(s.Text.Markdown())
	}
	if len(c.Background)+len(c.Sections) > 0 {
		w.WriteString("\n#### Limits\n")
	}
}

// writeTable writes a table whose first row is its head, unless it has no other row.
func writeTable(w *strings.Builder, rows [][]string, most int) {
	if len(rows) == 1 {
		return
	}
	rows, omitted := limit(rows, 1+most)
	w.WriteString("\n")
	for i, cells := range rows {
		for _, cell := range cells {
			fmt.Fprintf(w, "| %s ", output.Markdown(cell))
		}
		w.WriteString("|\n")
		if i == 0 {
			w.WriteString(strings.Repeat("|---", len(cells)) + "|\n")
		}
	}
	if omitted > 0 {
		fmt.Fprintf(w, "\nindex.html has %s.\n", counted(omitted, "more row"))
	}
}
