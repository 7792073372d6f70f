package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestPageIsGenerated(t *testing.T) {
	text, err := os.ReadFile("figures.toml")
	if err != nil {
		t.Fatal(err)
	}
	c, err := parseCatalog(string(text))
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../../docs/performance.md")
	if err != nil || string(page) != c.page() {
		t.Errorf("%s is not what %s generates (%v); edit the latter, and run go run ./internal/tools/speed", pageFile, dataFile, err)
	}
	for _, f := range c.figures() {
		for _, entry := range f.Code {
			if _, err := os.Stat(filepath.Join("../../..", entry)); err != nil {
				t.Errorf("correct the code of the figure %s: %v", f.Name, err)
			}
		}
	}
}

const validData = `intro = "Intro."
[[section]]
title = "Title"
[[section.figure]]
name = "a"
text = "It takes {n} s, {n/m} times as long."
command = "x | y"
patterns.n = '(\d+) s'
patterns.m = '(\d+) ms'
code = ["src"]
cost = "5s"
measured = { values = { m = [3], n = [1000] }, commit = "0123abcd", machine = "2 × Z80" }
`

func TestPage(t *testing.T) {
	c, err := parseCatalog(validData + figureData("b", "echo 1", "5s"))
	if err != nil {
		t.Fatal(err)
	}
	want := "| a | It takes 1,000 s, 330 times as long. | `x \\| y` | 0123abcd, 2 × Z80 |\n" +
		"| b | It is ?. | `echo 1` | not measured yet |\n"
	if got := c.page(); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant the rows\n%s", got, want)
	}
}

func TestBadData(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{`title = "Title"`, `title = Title`, "figures.toml: toml: line 3"},
		{`cost =`, `price =`, ":11: unknown key section.figure.price"},
		{`name = "a"`, `name = "a b"`, "needs a line such as"},
		{`name = "a"`, `name="a"`, "needs a line such as"},
		{`code = ["src"]`, ``, ":5: figure a: set text, command and code"},
		{`x | y`, `x\ny`, "on one line"},
		{`cost = "5s"`, ``, "set cost to an estimate"},
		{`{n/m}`, `{n*m}`, "malformed placeholder"},
		{`{n} s, {n/m}`, ``, "shows no result"},
		{`{n/m}`, `{n/k}`, "add patterns.k"},
		{`{n/m}`, `2`, "add {m} or remove the pattern"},
		{`(\d+) ms`, `(\d+ ms`, "correct patterns.m"},
		{`0123abcd`, `HEAD`, "lacks a commit or a machine; delete the line measured"},
		{`2 × Z80`, ``, "lacks a commit or a machine"},
		{`m = [3], `, ``, "no number or range for {m}"},
		{`m = [3]`, `m = [0]`, "cannot divide"},
		{`m = [3]`, `m = [3, 4]`, "cannot divide"},
		{`Z80" }`, `Z80" }` + figureData("a", "x", "5s"), "the same name"},
	} {
		_, err := parseCatalog(strings.Replace(validData, c.old, c.new, 1))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s for %s: got %v, want %q", c.new, c.old, err, c.want)
		}
	}
}

func TestFormat(t *testing.T) {
	v := values{"count": {1234567}, "rate": {812.345}, "range": {0.741, 0.85}}
	for _, c := range []struct{ name, divisor, want string }{
		{"count", "", "1,234,567"},
		{"count", "1000000", "1.2"},
		{"rate", "", "812"},
		{"count", "rate", "1,500"},
		{"range", "", "0.741 to 0.85"},
	} {
		if got, err := v.format(c.name, c.divisor); err != nil || got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestExtract(t *testing.T) {
	for pattern, want := range map[string]string{
		`a (\S+)`:     "[2]",
		`[abc] (\S+)`: "[0.5 7]",
		`[abc] \S+`:   "[3]",
		`z \S+`:       "does not match",
		`(a) `:        `captures "a"`,
		`d (\S+)`:     `captures "NaN"`,
		`e (\S+)`:     `captures "+Inf"`,
		`f (\S+)`:     `captures "-1"`,
	} {
		got, err := extract(regexp.MustCompile(pattern), "a 2\nb 7\nc 0.5\nd NaN\ne +Inf\nf -1\n")
		if !strings.Contains(fmt.Sprint(got, err), want) {
			t.Errorf("%s: got %v, %v; want %s", pattern, got, err, want)
		}
	}
}

func TestMachineKind(t *testing.T) {
	if got := machineKind(2, "model\t: 85\nmodel name\t: Intel(R) Xeon(R) CPU @ 2.00GHz\n"); got != "2 × Intel Xeon 2.00GHz" {
		t.Errorf("got %q", got)
	}
}
