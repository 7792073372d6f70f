package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// page returns the text of docs/performance.md. The catalog must be valid.
func (c *catalog) page() string {
	w := &strings.Builder{}
	fmt.Fprintf(w, "<!-- Generated from %s by go run ./internal/tools/speed. Do not edit. -->\n\n", dataFile)
	fmt.Fprintf(w, "# Figures\n\n%s\n", strings.TrimSpace(c.Intro))
	for _, s := range c.Sections {
		fmt.Fprintf(w, "\n## %s\n\n", s.Title)
		if s.Intro != "" {
			fmt.Fprintf(w, "%s\n\n", strings.TrimSpace(s.Intro))
		}
		fmt.Fprint(w, "| name | figure | command | commit and machine |\n|---|---|---|---|\n")
		for _, f := range s.Figures {
			fmt.Fprintln(w, f.row())
		}
	}
	return w.String()
}

// row returns the figure's line of a Markdown table.
func (f figure) row() string {
	text, _ := f.sentence() // validate has checked it
	origin := "not measured yet"
	if m := f.Measured; m != nil {
		origin = m.Commit + ", " + m.Machine
		if f.Chart != "" {
			text += fmt.Sprintf(" [Chart](%s)", f.Chart)
		}
	}
	cells := []string{f.Name, text, "`" + f.Command + "`", origin}
	for i := range cells {
		cells[i] = strings.ReplaceAll(cells[i], "|", `\|`)
	}
	return "| " + strings.Join(cells, " | ") + " |"
}

// sentence returns the figure's text with its values, or with question marks if it has none.
func (f figure) sentence() (string, error) {
	text := f.Text
	for _, m := range placeholder.FindAllStringSubmatch(f.Text, -1) {
		shown := "?"
		if f.Measured != nil {
			var err error
			if shown, err = f.Measured.Values.format(m[1], m[2]); err != nil {
				return "", fmt.Errorf("%s: %w", m[0], err)
			}
		}
		text = strings.Replace(text, m[0], shown, 1)
	}
	return text, nil
}

// format returns a value as a number or a range. divisor is a number, the name of a value, or empty.
// A quotient gets two significant digits, since times vary by more than that.
func (v values) format(name, divisor string) (string, error) {
	by := v[divisor]
	if n, err := strconv.Atoi(divisor); err == nil {
		by = []float64{float64(n)}
	}
	if divisor != "" && (len(by) != 1 || by[0] == 0) {
		return "", fmt.Errorf("cannot divide by %v", by)
	}
	var ends []string
	for _, n := range v[name] {
		switch {
		case divisor != "":
			n = significant(n/by[0], 2)
		case n != math.Trunc(n): // a count stays exact
			n = significant(n, 3)
		}
		ends = append(ends, withCommas(n))
	}
	return strings.Join(slices.Compact(ends), " to "), nil
}

// significant rounds n to a number of significant digits.
func significant(n float64, digits int) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(n, 'g', digits, 64), 64)
	return rounded
}

// withCommas formats a number that is not negative, with commas between thousands.
func withCommas(n float64) string {
	text := strconv.FormatFloat(n, 'f', -1, 64)
	whole, _, _ := strings.Cut(text, ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
