package main

import (
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// example is a command in a page of the manual.
type example struct {
	command string // "": the lines show more output of the previous command
	input   string // typed at the SQL prompt
	shown   []int  // indexes of the page's lines that show its output
}

var (
	promptLine      = regexp.MustCompile(`^(?:n\d \w+=>|T\+[\d.]+s>) (.*)`)
	trailingComment = regexp.MustCompile(` +# .*$`)
)

// examples returns the commands that TestManual runs for a block.
func (b block) examples() []example {
	switch b.kind() {
	case "sql":
		return []example{{command: "simulate sql", input: b.text()}}
	case "sh":
		var examples []example
		for _, line := range b.lines {
			examples = append(examples, example{command: trailingComment.ReplaceAllString(line, "")})
		}
		return examples
	case "console":
		return b.session()
	}
	return nil
}

// session returns the commands of a console block, each with its input and output.
func (b block) session() (examples []example) {
	for i, line := range b.lines {
		if command, ok := strings.CutPrefix(line, "$ "); ok {
			examples = append(examples, example{command: trailingComment.ReplaceAllString(command, "")})
			continue
		}
		if strings.TrimSpace(strings.ReplaceAll(line, "...", "")) == "" {
			continue
		}
		if len(examples) == 0 {
			examples = append(examples, example{})
		}
		last := &examples[len(examples)-1]
		if prompt := promptLine.FindStringSubmatch(line); prompt != nil {
			last.input += prompt[1] + "\n"
		} else {
			last.shown = append(last.shown, b.first+i)
		}
	}
	return examples
}

// variablePart matches what -update-manual may change: numbers, the bars of a curve, and padding.
var variablePart = regexp.MustCompile(`[#.]{24}|\d[\d.]*| +|-{2,}`)

// findSample returns the current form of a sample line, and the printed lines after it. In a sample,
// "..." stands for any text. A line that differs only in its variable parts is taken if no line is equal.
func findSample(sample string, printed []string) (current string, rest []string, ok bool) {
	sample = strings.TrimRight(sample, " ")
	for _, loose := range []bool{false, true} {
		pattern := samplePattern(sample, loose)
		for i, line := range printed {
			if m := pattern.FindStringSubmatch(strings.TrimRight(line, " ")); m != nil {
				return strings.Join(m[1:], "..."), printed[i+1:], true
			}
		}
	}
	return "", printed, false
}

// samplePattern returns a pattern with one group for each part of the sample between two "...".
func samplePattern(sample string, loose bool) *regexp.Regexp {
	var pattern strings.Builder
	literal := func(s string) { pattern.WriteString(strings.ReplaceAll(regexp.QuoteMeta(s), `\.\.\.`, ").*(")) }
	done := 0
	for _, at := range variablePart.FindAllStringIndex(sample, -1) {
		literal(sample[done:at[0]])
		part := sample[at[0]:at[1]]
		switch done = at[1]; {
		case !loose:
			pattern.WriteString(regexp.QuoteMeta(part))
		case part[0] == '#' || part[0] == '.':
			pattern.WriteString(`[#.]{24}`)
		case part[0] == ' ' || part[0] == '-':
			pattern.WriteString(part[:1] + "+")
		default:
			pattern.WriteString(`\d[\d.]*`)
		}
	}
	literal(sample[done:])
	return regexp.MustCompile("^(" + pattern.String() + ")$")
}

func TestParseExamples(t *testing.T) {
	page := "```console\nmore\n$ simulate sql  # a prompt\nn1 db=> SELECT 1;\n1\n...\n```\ntext\n```sh adapt=x\nsbatch\n```\n```sh\nsimulate -seed 1\n```"
	blocks, err := parseBlocks(strings.Split(page, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	var got []example
	for _, b := range blocks {
		got = append(got, b.examples()...)
	}
	want := []example{{shown: []int{1}}, {"simulate sql", "SELECT 1;\n", []int{4}}, {command: "simulate -seed 1"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestFindSample(t *testing.T) {
	printed := []string{"op 7 of c1 ok", "op 12 of c2 ok ", "at 3  ##...................... end"}
	for _, c := range []struct {
		sample, want string
		rest         int
	}{
		{"op 12 of c2 ok", "op 12 of c2 ok", 1},
		{"op 12 ... ok", "op 12 ... ok", 1},
		{"op 9 ... ok", "op 7 ... ok", 2},
		{"at 2 ........................ end", printed[2], 0},
		{"op 7 of c1 failed", "", 3},
	} {
		if got, rest, ok := findSample(c.sample, printed); got != c.want || len(rest) != c.rest || ok != (c.want != "") {
			t.Errorf("%q: found %q with %d lines left, want %q and %d", c.sample, got, len(rest), c.want, c.rest)
		}
	}
}
