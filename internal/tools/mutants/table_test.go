package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/tools/coverage/table"
)

func TestMissIsRetractedWhenCodeChanges(t *testing.T) {
	root := t.TempDir()
	doc := filepath.Join(root, "patches", "README.md")
	git := func(args ...string) string {
		t.Helper()
		out, err := table.Output(root, "git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.test", "-c", "commit.gpgsign=false"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(out))
	}
	commit := func() string {
		git("add", ".")
		git("commit", "-m", "change")
		return git("rev-parse", "--short=8", "HEAD")
	}
	write := func(name, text string) {
		if err := writeFile(name, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	update := func(scores []Score, wantRows ...string) {
		t.Helper()
		if err := UpdateTable(doc, checkout(root).label(), scores); err != nil {
			t.Fatal(err)
		}
		text, _ := os.ReadFile(doc)
		for _, row := range wantRows {
			if !strings.Contains(string(text), row+"\n") {
				t.Fatalf("the table lacks %q:\n%s", row, text)
			}
		}
	}
	survivor := func(id string, control bool) Score {
		return Score{Mutant: Mutant{ID: id, Rule: "r", Control: control}, Blocks: []Block{{Tried: 5}}}
	}
	row := func(id, noticedBy, commit string) string {
		return "| " + id + " | r | " + noticedBy + " | more than 5 | - | " + commit + " |"
	}

	git("init")
	write(doc, harm("").tableHead()+"\n|-|\n")
	first := commit()
	control := row("C", "nothing: a control", first)
	update([]Score{survivor("A", false), survivor("C", true)}, row("A", missed, first), control)

	// A commit of the table changes no code.
	second := commit()
	update(nil, row("A", missed, first))

	write(filepath.Join(root, "new.go"), "package p")
	update([]Score{survivor("B", false)}, row("A", notMeasured, first), row("B", missed, second+"+"), control)

	third := commit()
	update([]Score{survivor("A", false)}, row("A", missed, third), row("B", notMeasured, second+"+"))

	write(filepath.Join(root, "new.go"), "package changed")
	commit()
	update(nil, row("A", notMeasured, third))
}

func TestRowsNameTheirCommit(t *testing.T) {
	label := regexp.MustCompile(`^([0-9a-f]{8,}\+?|commit|-+)$`)
	for _, name := range []string{"patches/README.md", "bugs/README.md", "upgrades/README.md"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.SplitSeq(string(text), "\n") {
			if isRow(line) && (!label.MatchString(rowCommit(line)) || strings.Contains(line, "| nothing |")) {
				t.Errorf("%s: the row of %s lacks its commit, or claims a miss beyond it; write it with -table", name, rowID(line))
			}
		}
	}
}
