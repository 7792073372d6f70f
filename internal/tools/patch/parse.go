package patch

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// NoFile is the old name of a created file, and the new name of a deleted one.
const NoFile = "/dev/null"

// FileDiff is the change to one file, named relative to the module's root.
type FileDiff struct {
	OldName, Name string
	Hunks         []Hunk
}

// Hunk is one stretch of changed lines. Old and New hold whole lines, with their
// line ends.
type Hunk struct {
	Line     int // in the patch file, of the @@ line
	Start    int // first line of Old in the file, from 1; 0 for none
	Old, New []string
	Context  []Pair // lines that Old and New have in common, in order
}

// Pair names a context line by its index in Old and in New.
type Pair struct{ Old, New int }

// Parser reads a patch line by line. Its caller handles the lines between the diffs of files.
type Parser struct {
	name  string
	Lines []string // with line ends
	At    int      // the index of the next line
}

// NewParser returns a parser at the start of text. name appears in its errors.
func NewParser(name, text string) *Parser {
	return &Parser{name: name, Lines: slices.Collect(strings.Lines(text))}
}

// Errorf returns an error that names the current line.
func (p *Parser) Errorf(format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", p.name, p.At+1, fmt.Sprintf(format, args...))
}

// Parse returns the diffs of all files in text. It skips other lines, such as a commit message.
func Parse(name, text string) (files []FileDiff, err error) {
	p := NewParser(name, text)
	for p.At < len(p.Lines) {
		if !strings.HasPrefix(p.Lines[p.At], "--- ") {
			p.At++
			continue
		}
		files, err = p.AppendFile(files, true)
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}

// AppendFile parses the diff that starts at the current line, and appends it to files. It accepts
// the creation, deletion or renaming of a file only if mayRename is set.
func (p *Parser) AppendFile(files []FileDiff, mayRename bool) ([]FileDiff, error) {
	oldName := diffName(p.Lines[p.At])
	p.At++
	if p.At == len(p.Lines) || !strings.HasPrefix(p.Lines[p.At], "+++ ") {
		return nil, p.Errorf("a line \"+++ b/...\" must follow \"---\"")
	}
	newName := diffName(p.Lines[p.At])
	if oldName != newName && !mayRename {
		return nil, p.Errorf("the change is of %q to %q; files cannot be created, deleted or renamed", oldName, newName)
	}
	for _, name := range []string{oldName, newName} {
		if name != NoFile && !filepath.IsLocal(name) {
			return nil, p.Errorf("%q is not inside the module", name)
		}
	}
	for _, f := range files {
		if f.Name == newName && newName != NoFile {
			return nil, p.Errorf("%s is changed twice; put its hunks together", newName)
		}
	}
	p.At++
	d := FileDiff{OldName: oldName, Name: newName}
	for p.At < len(p.Lines) && strings.HasPrefix(p.Lines[p.At], "@@ ") {
		h, err := p.hunk()
		if err != nil {
			return nil, err
		}
		d.Hunks = append(d.Hunks, h)
	}
	if len(d.Hunks) == 0 {
		return nil, p.Errorf("%s has no hunk", newName)
	}
	return append(files, d), nil
}

// diffName is the file of a --- or +++ line, without the a/ or b/ and a time stamp.
func diffName(line string) string {
	name, _, _ := strings.Cut(strings.TrimSpace(line[4:]), "\t")
	if len(name) > 2 && (name[:2] == "a/" || name[:2] == "b/") {
		return name[2:]
	}
	return name
}

func (p *Parser) hunk() (Hunk, error) {
	h := Hunk{Line: p.At + 1}
	var oldCount, newCount int
	var err error
	parts := strings.Fields(p.Lines[p.At])
	if len(parts) < 4 || parts[3] != "@@" {
		return h, p.Errorf("a hunk opens with \"@@ -start,count +start,count @@\"")
	}
	if h.Start, oldCount, err = hunkRange(parts[1], '-'); err != nil {
		return h, p.Errorf("%v", err)
	}
	if _, newCount, err = hunkRange(parts[2], '+'); err != nil {
		return h, p.Errorf("%v", err)
	}
	for p.At++; p.At < len(p.Lines); p.At++ {
		line := p.Lines[p.At]
		if line[0] == '\\' { // no newline at the end of the file
			h.cutNewline(p.Lines[p.At-1][0])
			continue
		}
		if len(h.Old) == oldCount && len(h.New) == newCount {
			break
		}
		switch line[0] {
		case ' ', '\n': // some editors strip the blank of an empty context line
			text := strings.TrimPrefix(line, " ")
			h.Context = append(h.Context, Pair{len(h.Old), len(h.New)})
			h.Old, h.New = append(h.Old, text), append(h.New, text)
		case '-':
			h.Old = append(h.Old, line[1:])
		case '+':
			h.New = append(h.New, line[1:])
		default:
			return h, p.Errorf("a line of a hunk begins with a blank, + or -; this is %q", strings.TrimSpace(line))
		}
	}
	if len(h.Old) != oldCount || len(h.New) != newCount {
		return h, p.Errorf("the hunk of line %d promises %d old and %d new lines and has %d and %d", h.Line, oldCount, newCount, len(h.Old), len(h.New))
	}
	return h, nil
}

func (h *Hunk) cutNewline(kind byte) {
	cut := func(lines []string) {
		if len(lines) > 0 {
			lines[len(lines)-1] = strings.TrimSuffix(lines[len(lines)-1], "\n")
		}
	}
	if kind != '+' {
		cut(h.Old)
	}
	if kind != '-' {
		cut(h.New)
	}
}

func hunkRange(s string, sign byte) (start, count int, err error) {
	if s == "" || s[0] != sign {
		return 0, 0, fmt.Errorf("%q is no range %cstart,count", s, sign)
	}
	first, second, two := strings.Cut(s[1:], ",")
	if start, err = strconv.Atoi(first); err != nil {
		return 0, 0, fmt.Errorf("%q is no range %cstart,count", s, sign)
	}
	count = 1
	if two {
		if count, err = strconv.Atoi(second); err != nil {
			return 0, 0, fmt.Errorf("%q is no range %cstart,count", s, sign)
		}
	}
	return start, count, nil
}
