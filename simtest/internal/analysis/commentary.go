package analysis

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"

	"simulacrum/internal/base/textfile"
	"simulacrum/simtest/run"
)

// maxCommentaryBytes limits the author's file.
const maxCommentaryBytes = 64 << 10

// backgroundHeading begins a section that belongs to no finding.
const backgroundHeading = "Background"

// Commentary is the author's own text for a document. A sweep only reads it, so it survives the next.
//
//	# etcd 3.5.17          optional: what the title calls the system
//	Any text.              the background
//	## Lost write          the text for the findings with this title
type Commentary struct {
	Subject    string
	Background Text
	Sections   []Section
}

// Section is the author's text on the findings with one title.
type Section struct {
	Heading string
	Text    Text
}

// CommentaryFile returns the name of the author's file for a scenario's file or name.
func CommentaryFile(scenario string) string {
	return strings.TrimSuffix(scenario, ".toml") + ".analysis.md"
}

// Read adds the text of a file, if that exists. A mistake in it is a *run.UsageError.
func (c *Commentary) Read(file string) error {
	f, err := os.Open(file)
	if err != nil && !errors.Is(err, os.ErrPermission) { // the name of a scenario need not be a valid path
		return nil
	}
	var data []byte
	if err == nil {
		defer f.Close()
		data, err = io.ReadAll(io.LimitReader(f, maxCommentaryBytes+1))
	}
	switch {
	case err != nil:
		return &run.UsageError{File: file, What: err.Error(), Remedy: "make it a file that can be read, or remove it"}
	case len(data) > maxCommentaryBytes:
		return &run.UsageError{File: file, What: fmt.Sprintf("the text is longer than %d KiB", maxCommentaryBytes>>10), Remedy: "shorten it, and link to the rest"}
	}
	return c.parse(file, data)
}

// parse adds the subject and the sections of a file's contents.
func (c *Commentary) parse(file string, raw []byte) error {
	text, err := textfile.DecodeValid(raw)
	if e, ok := errors.AsType[*textfile.Error](err); ok {
		return &run.UsageError{File: file, Line: e.Line, What: e.What, Remedy: e.Remedy}
	} else if err != nil {
		return err
	}
	// A block of code without an end takes in all that follows, and so also this last heading.
	source := []byte(text + "\n#\n")
	mistake := func(at ast.Node, what, remedy string) error {
		return &run.UsageError{File: file, Line: 1 + bytes.Count(source[:at.Pos()], []byte("\n")), What: what, Remedy: remedy}
	}
	root := parseMarkdown(source)
	last := root.LastChild()
	if last.Kind() != ast.KindHeading {
		return mistake(last, "the block of code has no end", "end it with the fence that begins it")
	}
	target := &c.Background
	for node := root.FirstChild(); node != last; node = node.NextSibling() {
		heading, _ := node.(*ast.Heading)
		switch {
		case heading == nil || heading.Level > 2:
			*target = append(*target, textOf(node, source)...)
		case heading.Level == 2:
			target = c.section(titleOf(heading, source))
		case c.Subject != "":
			return mistake(node, "the system has a name already", "keep one line with #, and begin the text on a finding with ## and its title")
		default:
			c.Subject = titleOf(heading, source)
		}
	}
	return nil
}

// section returns the text under a heading, which it adds if it is new.
func (c *Commentary) section(heading string) *Text {
	if strings.EqualFold(heading, backgroundHeading) {
		return &c.Background
	}
	i := slices.IndexFunc(c.Sections, func(s Section) bool { return strings.EqualFold(s.Heading, heading) })
	if i < 0 {
		i = len(c.Sections)
		c.Sections = append(c.Sections, Section{Heading: heading})
	}
	return &c.Sections[i].Text
}

// isAbout reports whether the heading is a finding's title, with or without its part in parentheses.
func (s Section) isAbout(f Finding) bool {
	short, _, _ := strings.Cut(f.Title(), " (")
	return strings.EqualFold(s.Heading, f.Title()) || strings.EqualFold(s.Heading, short)
}

// TextOn returns what the author has written on a finding.
func (d *Document) TextOn(f Finding) (text Text) {
	for _, s := range d.Commentary.Sections {
		if s.isAbout(f) {
			text = append(text, s.Text...)
		}
	}
	return text
}

// OtherSections returns the author's sections that match no finding of this sweep. They are shown
// apart, so that neither a fixed bug nor a misspelled heading makes text disappear.
func (d *Document) OtherSections() []Section {
	return slices.DeleteFunc(slices.Clone(d.Commentary.Sections), func(s Section) bool { return slices.ContainsFunc(d.Findings, s.isAbout) })
}
