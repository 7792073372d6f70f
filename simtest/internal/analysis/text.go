package analysis

import (
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"

	"simulacrum/simtest/cli/output"
)

// Text is the part of Markdown that an author may use: paragraphs, lists, headings, blocks of code,
// and within a line code, emphasis and links to the web. All else, such as HTML, stays text. Both
// forms of the document are written from this tree, so neither passes the author's markup on.
type Text []element

// element is named after its element of HTML. Plain text has no Tag.
type element struct {
	Tag      string
	Content  string // of plain text and of code
	URL      string
	Children Text
}

// parseMarkdown returns the tree of a text. The parser knows only the syntax that Text allows.
func parseMarkdown(source []byte) ast.Node {
	return parser.NewParser(
		parser.WithBlockParsers(
			util.Prioritized(parser.NewListParser(), 1), util.Prioritized(parser.NewListItemParser(), 2),
			util.Prioritized(parser.NewATXHeadingParser(), 3), util.Prioritized(parser.NewFencedCodeBlockParser(), 4),
			// Without this parser, an indented line after an empty one would be dropped.
			util.Prioritized(parser.NewCodeBlockParser(), 5), util.Prioritized(parser.NewParagraphParser(), 6),
		),
		parser.WithInlineParsers(
			util.Prioritized(parser.NewCodeSpanParser(), 1), util.Prioritized(parser.NewLinkParser(), 2),
			util.Prioritized(parser.NewEmphasisParser(), 3),
		),
	).Parse(text.NewReader(source))
}

// textOf converts a node of parseMarkdown.
func textOf(node ast.Node, source []byte) Text {
	var children Text
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		children = append(children, textOf(child, source)...)
	}
	tagged := func(tag string) Text { return Text{{Tag: tag, Children: children}} }
	asWritten := func(opening string, target []byte) Text {
		return slices.Concat(Text{{Content: opening}}, children, Text{{Content: "](" + string(target) + ")"}})
	}
	switch n := node.(type) {
	case *ast.Paragraph:
		return tagged("p")
	case *ast.Heading:
		return tagged("h4")
	case *ast.List:
		if n.IsOrdered() {
			return tagged("ol")
		}
		return tagged("ul")
	case *ast.ListItem:
		return tagged("li")
	case *ast.FencedCodeBlock, *ast.CodeBlock:
		return Text{{Tag: "pre", Content: string(n.Lines().Value(source))}}
	case *ast.Emphasis:
		return tagged([...]string{1: "em", 2: "strong"}[n.Level])
	case *ast.CodeSpan:
		code := element{Tag: "code"}
		for _, child := range children {
			code.Content += child.Content
		}
		return Text{code}
	case *ast.Link:
		if url := unescape(n.Destination); strings.HasPrefix(url, "https://") || strings.HasPrefix(url, "http://") {
			return Text{{Tag: "a", URL: url, Children: children}}
		}
		return asWritten("[", n.Destination)
	case *ast.Image:
		return asWritten("![", n.Destination)
	case *ast.Text:
		return Text{{Content: contentOf(n, source)}}
	}
	return children
}

// contentOf returns the characters of a node, with a space for a line break.
func contentOf(n *ast.Text, source []byte) string {
	if n.IsRaw() {
		return strings.ReplaceAll(string(n.Value(source)), "\n", " ")
	}
	content := unescape(n.Value(source))
	if n.SoftLineBreak() || n.HardLineBreak() {
		content += " "
	}
	return content
}

func unescape(escaped []byte) string { return string(util.UnescapePunctuations(escaped)) }

// Markdown returns the text with a blank line before each block.
func (t Text) Markdown() string {
	var w strings.Builder
	for _, e := range t {
		w.WriteString(e.markdown())
	}
	return w.String()
}

func (e element) markdown() string {
	if e.Tag == "ul" || e.Tag == "ol" {
		return e.listMarkdown()
	}
	inner := e.Children.Markdown()
	switch e.Tag {
	case "p":
		return "\n" + inner + "\n"
	case "h4":
		return "\n##### " + inner + "\n"
	case "pre":
		fence := fenceFor(e.Content, "```")
		return "\n" + fence + "\n" + e.Content + fence + "\n"
	case "code":
		if fence := fenceFor(e.Content, "`"); fence != "`" {
			return fence + " " + e.Content + " " + fence
		}
		return "`" + e.Content + "`"
	case "strong":
		return "**" + inner + "**"
	case "em":
		return "*" + inner + "*"
	case "a":
		return "[" + inner + "](" + linkTarget.Replace(e.URL) + ")"
	}
	return output.Markdown(e.Content)
}

// linkTarget encodes the characters that would end the address of a link.
var linkTarget = strings.NewReplacer(" ", "%20", "\t", "%09", "(", "%28", ")", "%29", "<", "%3C", ">", "%3E", `\`, "%5C")

func (e element) listMarkdown() string {
	marker := map[string]string{"ul": "- ", "ol": "1. "}[e.Tag]
	var w strings.Builder
	w.WriteString("\n")
	for _, item := range e.Children {
		// Further lines belong to an item only if they are indented as far as its first.
		lines := strings.Trim(item.Children.Markdown(), "\n")
		w.WriteString(marker + strings.ReplaceAll(lines, "\n", "\n"+strings.Repeat(" ", len(marker))) + "\n")
	}
	return w.String()
}

// fenceFor lengthens a row of backticks until the code does not contain it.
func fenceFor(code, fence string) string {
	for strings.Contains(code, fence) {
		fence += "`"
	}
	return fence
}
