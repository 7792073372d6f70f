package pgbench

import (
	"errors"
	"regexp"
	"strings"
)

// lexer splits a script into SQL commands and meta-commands.
type lexer struct {
	rest string
	line int // on which rest begins
}

// item is a SQL command without its comments and its semicolon, or a meta-command.
type item struct {
	line int
	meta string // name of the meta-command, without the backslash; "" for SQL
	text string // the SQL, or the arguments
}

func (l *lexer) advance(n int) string {
	text := l.rest[:n]
	l.rest, l.line = l.rest[n:], l.line+strings.Count(text, "\n")
	return text
}

// next returns the next item. ok is false at the end of the script. With an error, the item has the
// line on which the unfinished construct begins.
func (l *lexer) next() (it item, ok bool, err error) {
	var sql strings.Builder
	depth := 0
	for l.rest != "" {
		if sql.Len() == 0 {
			it.line = l.line
		}
		if l.rest[0] == '\\' && !strings.HasPrefix(l.rest, `\;`) {
			if sql.Len() > 0 {
				break
			}
			it.meta, it.text = l.metaCommand()
			return it, true, nil
		}
		n, comment, err := tokenLength(l.rest)
		if err != nil {
			return item{line: l.line}, false, err
		}
		token := l.advance(n)
		switch {
		case comment:
			token = " "
		case token == "(":
			depth++
		case token == ")":
			depth = max(0, depth-1)
		case token == `\;`: // joins two statements into one request
			token = ";"
		case token == ";" && depth == 0:
			if sql.Len() > 0 {
				it.text = strings.TrimSpace(sql.String())
				return it, true, nil
			}
			continue
		}
		if sql.Len() > 0 || strings.TrimSpace(token) != "" {
			sql.WriteString(token)
		}
	}
	it.text = strings.TrimSpace(sql.String())
	return it, it.text != "", nil
}

// metaCommand consumes a line that starts with a backslash, and its continuation lines.
func (l *lexer) metaCommand() (name, arguments string) {
	var b strings.Builder
	for more := true; more && l.rest != ""; {
		line, _, _ := strings.Cut(l.rest, "\n")
		l.advance(min(len(line)+1, len(l.rest)))
		line, more = strings.CutSuffix(strings.TrimSuffix(line, "\r"), `\`)
		b.WriteString(line + " ")
	}
	name, arguments = cutWord(b.String())
	if name = strings.TrimPrefix(name, `\`); name == "" {
		name = " " // an empty name would mean SQL
	}
	return name, arguments
}

// cutWord returns the first word of a text and the rest, both without surrounding space.
func cutWord(text string) (word, rest string) {
	text = strings.TrimSpace(text)
	if i := strings.IndexAny(text, " \t"); i >= 0 {
		return text[:i], strings.TrimSpace(text[i:])
	}
	return text, ""
}

var (
	dollarQuote = regexp.MustCompile(`^\$(?:` + namePattern + `)?\$`)
	identifier  = regexp.MustCompile(`^` + namePattern + `[\w$]*`)
)

// tokenLength returns the length of the comment, quoted text, identifier or character that begins s.
func tokenLength(s string) (n int, comment bool, err error) {
	switch {
	case strings.HasPrefix(s, "--"):
		line, _, _ := strings.Cut(s, "\n")
		return len(line), true, nil
	case strings.HasPrefix(s, "/*"):
		n, err = blockCommentLength(s)
		return n, true, err
	case strings.HasPrefix(s, `\;`):
		return 2, false, nil
	case s[0] == '\'' || s[0] == '"':
		n, err = quotedLength(s, false)
		return n, false, err
	case strings.HasPrefix(s, "E'") || strings.HasPrefix(s, "e'"):
		n, err = quotedLength(s[1:], true)
		return n + 1, false, err
	}
	if tag := dollarQuote.FindString(s); tag != "" {
		end := strings.Index(s[len(tag):], tag)
		if end < 0 {
			return 0, false, errors.New("unterminated dollar-quoted string")
		}
		return end + 2*len(tag), false, nil
	}
	return max(1, len(identifier.FindString(s))), false, nil
}

func quotedLength(s string, backslashEscapes bool) (int, error) {
	for i := 1; i < len(s); i++ {
		switch {
		case s[i] == '\\' && backslashEscapes, s[i] == s[0] && i+1 < len(s) && s[i+1] == s[0]:
			i++
		case s[i] == s[0]:
			return i + 1, nil
		}
	}
	return 0, errors.New("unterminated quoted string")
}

func blockCommentLength(s string) (int, error) {
	for i, depth := 0, 0; i+1 < len(s); i++ {
		switch s[i : i+2] {
		case "/*":
			i, depth = i+1, depth+1
		case "*/":
			if i, depth = i+1, depth-1; depth == 0 {
				return i + 1, nil
			}
		}
	}
	return 0, errors.New("unterminated comment")
}
