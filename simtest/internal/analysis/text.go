package analysis

import (
	"regexp"
	"strings"

	"simulacrum/simtest/cli/output"
)

// Text is the part of Markdown that an author may use: paragraphs, lists, headings, blocks of code,
// and within a line code, emphasis and links to the web. All else, such as HTML, stays text. Both
// forms of the document are written from this tree, so neither passes the author's markup on.
type Text []block

type blockKind int

const (
	paragraph blockKind = iota
	heading
	bullets
	numbers
	code
)

// block has one item, unless it is a list.
type block struct {
	kind  blockKind
	Items []string
}

// Tag returns the block's element of HTML.
func (b block) Tag() string {
	return [...]string{paragraph: "p", heading: "h4", bullets: "ul", numbers: "ol", code: "pre"}[b.kind]
}

var (
	fenceStart = regexp.MustCompile("^(```+|~~~+)[^`]*$")
	lineStart  = regexp.MustCompile(`^(?:(#{3,6})|([-*+])|(\d{1,9}[.)])) +`)
)

// blockParser divides lines into blocks.
type blockParser struct {
	text      Text
	continues bool   // a line without a marker belongs to the last item
	fence     string // that ends the open block of code, or ""
	fenceLine int
}

func (p *blockParser) addLine(line string, number int) {
	trimmed := strings.TrimSpace(line)
	start := lineStart.FindStringSubmatch(trimmed)
	switch {
	case p.fence != "" && strings.HasPrefix(trimmed, p.fence) && strings.Trim(trimmed, p.fence[:1]) == "":
		p.fence = ""
	case p.fence != "":
		p.extend(line + "\n")
	case trimmed == "":
		p.continues = false
	case fenceStart.MatchString(trimmed):
		p.fence, p.fenceLine = fenceStart.FindStringSubmatch(trimmed)[1], number
		p.begin(code, "")
	case start != nil && start[1] != "":
		p.begin(heading, trimmed[len(start[0]):])
	case start != nil && start[2] != "":
		p.begin(bullets, trimmed[len(start[0]):])
	case start != nil:
		p.begin(numbers, trimmed[len(start[0]):])
	case p.continues:
		p.extend(" " + trimmed)
	default:
		p.begin(paragraph, trimmed)
	}
}

// begin starts a block, or the next item of a list.
func (p *blockParser) begin(kind blockKind, item string) {
	p.continues = kind != heading && kind != code
	isItem := kind == bullets || kind == numbers
	if last := len(p.text) - 1; isItem && last >= 0 && p.text[last].kind == kind {
		p.text[last].Items = append(p.text[last].Items, item)
		return
	}
	p.text = append(p.text, block{kind, []string{item}})
}

func (p *blockParser) extend(more string) {
	items := p.text[len(p.text)-1].Items
	items[len(items)-1] += more
}

// take returns the blocks so far, and starts again.
func (p *blockParser) take() Text {
	text := p.text
	*p = blockParser{}
	return text
}

// span is a part of a line. Tag is "code", "strong", "em", "a", or "" for plain text.
type span struct{ Tag, Text, URL string }

var (
	inline     = regexp.MustCompile("`([^`]+)`" + `|\*\*([^*\s](?:[^*]*[^*\s])?)\*\*|\*([^*\s](?:[^*]*[^*\s])?)\*|\[([^\[\]]+)\]\((https?://[^\s()<>\\]+)\)|\\([[:punct:]])`)
	inlineTags = [...]string{1: "code", 2: "strong", 3: "em", 4: "a", 6: ""} // by group
)

func spansOf(line string) (all []span) {
	done := 0
	for _, m := range inline.FindAllStringSubmatchIndex(line, -1) {
		group := 1
		for m[2*group] < 0 {
			group++
		}
		s := span{Tag: inlineTags[group], Text: line[m[2*group]:m[2*group+1]]}
		if s.Tag == "a" {
			s.URL = line[m[2*group+2]:m[2*group+3]]
		}
		all = append(all, span{Text: line[done:m[0]]}, s)
		done = m[1]
	}
	return append(all, span{Text: line[done:]})
}

// Markdown returns the text with a blank line before each block.
func (t Text) Markdown() string {
	var w strings.Builder
	for _, b := range t {
		w.WriteString("\n")
		if b.kind == code {
			fence := "```"
			for strings.Contains(b.Items[0], fence) {
				fence += "`"
			}
			w.WriteString(fence + "\n" + b.Items[0] + fence + "\n")
			continue
		}
		for _, item := range b.Items {
			w.WriteString([...]string{paragraph: "", heading: "##### ", bullets: "- ", numbers: "1. "}[b.kind])
			for _, s := range spansOf(item) {
				w.WriteString(s.markdown())
			}
			w.WriteString("\n")
		}
	}
	return w.String()
}

func (s span) markdown() string {
	text := output.Markdown(s.Text)
	switch s.Tag {
	case "code":
		return "`" + s.Text + "`"
	case "strong":
		return "**" + text + "**"
	case "em":
		return "*" + text + "*"
	case "a":
		return "[" + text + "](" + s.URL + ")"
	}
	return text
}
