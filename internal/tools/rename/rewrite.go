package main

import (
	"go/format"
	"path"
	"regexp"
	"strings"

	"golang.org/x/mod/modfile"
)

// The patterns are matched against the parts of a line before and after the old path.
var (
	// A word may follow an escape in a string literal, such as \n.
	wordStart = regexp.MustCompile(`(?:^|[^\w./~-]|\\[nt])$`)
	// A dot can end a sentence, but a dot before a letter continues the word.
	wordEnd = regexp.MustCompile(`^\.?(?:$|[^\w.~-])`)

	firstFolder = regexp.MustCompile(`^/([\w-]+)`)
	anyPackage  = regexp.MustCompile("^/(?:\\.\\.\\.|`)")

	beforeModule = regexp.MustCompile("(?:^|[\"'`])module $|\\bgo (?:get|list|mod) [^`#;|]*$")
	afterModule  = regexp.MustCompile(`^(?:[ @]v\d| =>)`)
)

// rewriter replaces one module path by another.
type rewriter struct {
	from, to string
	folders  map[string]bool // the top-level folders of the checkout
}

// rewriteFile returns the new content of a file. It formats changed Go files and go.mod files,
// because the new path may sort and align differently.
func (r rewriter) rewriteFile(name, text string) string {
	changed := r.rewriteText(text)
	if changed == text {
		return text
	}
	// Test data may be invalid on purpose. Such a file stays unformatted.
	switch {
	case path.Ext(name) == ".go":
		if formatted, err := format.Source([]byte(changed)); err == nil {
			return string(formatted)
		}
	case path.Base(name) == "go.mod":
		if file, err := modfile.Parse(name, []byte(changed), nil); err == nil {
			file.SortBlocks()
			return string(modfile.Format(file.Syntax))
		}
	}
	return changed
}

// rewriteText replaces each occurrence of the old path that denotes the module.
func (r rewriter) rewriteText(text string) string {
	var out strings.Builder
	done := 0
	for _, w := range findWord(text, r.from) {
		if r.denotesModule(w) {
			out.WriteString(text[done:w.offset])
			out.WriteString(r.to)
			done = w.offset + len(r.from)
		}
	}
	return out.String() + text[done:]
}

// denotesModule reports whether an occurrence is the module's path, not the product's name.
func (r rewriter) denotesModule(w occurrence) bool {
	if m := firstFolder.FindStringSubmatch(w.after); m != nil {
		return r.folders[m[1]]
	}
	return anyPackage.MatchString(w.after) || beforeModule.MatchString(w.before) || afterModule.MatchString(w.after)
}

// occurrence is the place of a word in a text, with the other parts of its line.
type occurrence struct {
	offset        int
	before, after string
}

// findWord returns the occurrences of word that are not part of a longer name or inside a path.
func findWord(text, word string) []occurrence {
	var found []occurrence
	for end := 0; ; {
		i := strings.Index(text[end:], word)
		if i < 0 {
			return found
		}
		start := end + i
		end = start + len(word)
		before := text[strings.LastIndexByte(text[:start], '\n')+1 : start]
		after, _, _ := strings.Cut(text[end:], "\n")
		if wordStart.MatchString(before) && wordEnd.MatchString(after) {
			found = append(found, occurrence{start, before, after})
		}
	}
}
