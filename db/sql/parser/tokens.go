package parser

// TokenKind is the lexical class of a Token.
type TokenKind uint8

// The kinds of tokens.
const (
	EndToken      TokenKind = iota // the end of the text
	WordToken                      // an unquoted identifier or keyword, in lower case
	QuotedToken                    // a quoted identifier
	NumberToken                    // a numeric literal
	StringToken                    // a string literal
	BinaryToken                    // a literal of bytes or bits
	ParamToken                     // $N; the text is N
	OperatorToken                  // an operator or punctuation, including the semicolon
)

// Token is a lexical unit of SQL, for languages that embed it.
type Token struct {
	Kind       TokenKind
	Text       string // without quotes and escapes
	Start, End int    // byte offsets in the source
}

// Tokenize returns the tokens of a text, followed by an EndToken. After an error it returns the
// tokens that precede the error.
func Tokenize(text string) ([]Token, error) {
	p, err := start(text)
	if err != nil {
		return []Token{{}}, err
	}
	kinds := [...]TokenKind{word: WordToken, quoted: QuotedToken, number: NumberToken, str: StringToken,
		byteStr: BinaryToken, bitStr: BinaryToken, param: ParamToken, op: OperatorToken}
	var out []Token
	for l := &p.lex; ; {
		l.space()
		t := token{start: int32(l.at)}
		switch {
		case l.at >= len(text):
		case text[l.at] == ';':
			t.kind, t.text = op, ";"
			l.at++
		default:
			l.token(&t)
		}
		if l.err != nil {
			return append(out, Token{Start: int(t.start), End: int(t.start)}), l.err
		}
		out = append(out, Token{Kind: kinds[t.kind], Text: t.text, Start: int(t.start), End: l.at})
		if t.kind == eof {
			return out, nil
		}
	}
}
