package analysis

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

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
	return c.parse(file, string(data))
}

func (c *Commentary) parse(file, text string) error {
	mistake := func(line int, what, remedy string) error {
		return &run.UsageError{File: file, Line: line, What: what, Remedy: remedy}
	}
	var p blockParser
	target, number := &c.Background, 0
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		number++
		line = strings.TrimRight(line, " \t\r\n")
		if !utf8.ValidString(line) || strings.ContainsRune(line, 0) {
			return mistake(number, "the line is not UTF-8", "save the file as UTF-8")
		}
		subject, isSubject := strings.CutPrefix(line, "# ")
		heading, isHeading := strings.CutPrefix(line, "## ")
		switch {
		case p.fence != "" || !isSubject && !isHeading:
			p.addLine(line, number)
		case isSubject && c.Subject != "":
			return mistake(number, "the system has a name already", "keep one line with #, and begin the text on a finding with ## and its title")
		case isSubject:
			c.Subject = strings.TrimSpace(subject)
		default:
			*target = append(*target, p.take()...)
			target = c.section(strings.TrimSpace(heading))
		}
	}
	if p.fence != "" {
		return mistake(p.fenceLine, "the block of code has no end", "end it with a line "+p.fence)
	}
	*target = append(*target, p.take()...)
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
