package analysis

import (
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/text"
	"github.com/yuin/goldmark/v2/util"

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
	return parser.New(
		parser.WithDefaultParsers(false),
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
	).Parse(source)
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
		if list, ok := n.Parent().Parent().(*ast.List); ok && list.IsTight {
			return children
		}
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
	case *ast.CodeBlock:
		return Text{{Tag: "pre", Content: string(n.Value.Bytes(source))}}
	case *ast.Emphasis:
		return tagged("em")
	case *ast.Strong:
		return tagged("strong")
	case *ast.CodeSpan:
		return Text{{Tag: "code", Content: n.Value.Value(source)}}
	case *ast.Link:
		if url := n.Destination.Value(source); strings.HasPrefix(url, "https://") || strings.HasPrefix(url, "http://") {
			return Text{{Tag: "a", URL: url, Children: children}}
		}
		return asWritten("[", n.Destination.Bytes(source))
	case *ast.Image:
		return asWritten("![", n.Destination.Bytes(source))
	case *ast.Text:
		return Text{{Content: contentOf(n, source)}}
	}
	return children
}

// contentOf returns the characters of a node, with a space for a line break.
func contentOf(n *ast.Text, source []byte) string {
	content := n.Value.Value(source)
	if n.SoftLineBreak() || n.HardLineBreak() {
		content += " "
	}
	return content
}

// titleOf returns the text of a heading as it is written.
func titleOf(h *ast.Heading, source []byte) string {
	return string(text.NewLinesFromSegments(h.Source()).Bytes(source))
}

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
