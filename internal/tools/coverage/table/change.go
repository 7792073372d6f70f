package table

import (
	"go/token"
	"slices"
	"strings"

	"simulacrum/internal/tools/patch"
)

// Place is a changed line, or the place of an insertion, with the block that executes it.
type Place struct {
	File  string
	Line  int
	Block *Block // nil in a declaration, and in a file that the command does not contain
}

// Contains reports whether a file is compiled into the command.
func (t *Table) Contains(file string) bool {
	_, ok := t.tree.files[file]
	return ok
}

// Places returns the places of the working tree that edits change in the database. A line with
// several blocks has several places. In a function, a line with only a comment or brackets has none.
func (t *Table) Places(edits []patch.Edit) (places []Place) {
	for _, e := range edits {
		if !InDatabase(e.File) {
			continue
		}
		before := len(places)
		for i, text := range e.Old {
			line := e.Line + i
			if f := t.tree.functionAt(e.File, line); f != nil {
				for _, b := range f.blocksOfLine(line) {
					places = append(places, Place{e.File, line, b})
				}
			} else if isCode(text) {
				places = append(places, Place{e.File, line, nil})
			}
		}
		if first := slices.IndexFunc(e.New, isCode); first >= 0 && len(places) == before {
			p := Place{File: e.File, Line: e.Line}
			if f := t.tree.functionAt(e.File, e.Line); f != nil && f.Line < e.Line {
				p.Block = f.blockOfInsertion(e.Line, strings.TrimSpace(e.New[first]))
			}
			places = append(places, p)
		}
	}
	return places
}

func isCode(line string) bool {
	line = strings.TrimSpace(line)
	return line != "" && !strings.HasPrefix(line, "//")
}

// blocksOfLine returns the blocks of a line's names, literals and keywords.
func (f *Function) blocksOfLine(line int) (blocks []*Block) {
	for i := f.tokenAt(line, 0); i < len(f.tokens) && int(f.tokens[i].line) == line; i++ {
		if f.tokens[i].kind.IsOperator() {
			continue
		}
		if b := f.blockOf(i); !slices.Contains(blocks, b) {
			blocks = append(blocks, b)
		}
	}
	return blocks
}

// blockOf returns the block that executes a token, or nil in the data of a variable.
func (f *Function) blockOf(i int) *Block {
	next, _ := slices.BinarySearchFunc(f.Blocks, i+1, func(b *Block, start int) int { return b.Start - start })
	if next > 0 && i < f.Blocks[next-1].End {
		return f.Blocks[next-1]
	}
	// Go's blocks leave out signatures, else and the heads of cases, which count for what follows.
	inSignature := next == 0 && f.Body > 0
	inCaseHead := next > 0 && slices.ContainsFunc(f.tokens[f.Blocks[next-1].End:i+1], startsClause)
	isHead := inSignature || inCaseHead || f.tokens[i].kind == token.ELSE
	if isHead && next < len(f.Blocks) {
		return f.Blocks[next]
	}
	// They also leave out the rest of a statement after a function literal.
	return f.blockBefore(i, f.tokens[i].depth)
}

func startsClause(t sourceToken) bool { return t.kind == token.CASE || t.kind == token.DEFAULT }

// blockBefore returns the last block that starts by token i, within at most depth braces, or nil.
func (f *Function) blockBefore(i int, depth int32) *Block {
	for _, b := range slices.Backward(f.Blocks) {
		if b.Start <= i && f.tokens[b.Start].depth <= depth {
			return b
		}
	}
	return nil
}

// blockOfInsertion returns the block from which control would reach code inserted before a line.
func (f *Function) blockOfInsertion(line int, code string) *Block {
	i := f.tokenAt(line, 0)
	switch next := f.tokens[i]; {
	case strings.HasPrefix(code, "case "), strings.HasPrefix(code, "default:"):
		return f.blockBefore(i, next.depth-1) // the switch
	case next.kind == token.RBRACE && code == "}":
		// A diff may pair the old closing brace with that of the new code, which follows the old one.
		return f.blockBefore(i+1, next.depth-1)
	case next.kind == token.RBRACE && strings.HasPrefix(code, "} else"):
		return f.blockBefore(i, next.depth-1) // the condition
	case next.kind == token.RBRACE, startsClause(next):
		return f.blockBefore(i, next.depth)
	}
	return f.blockOf(i)
}
