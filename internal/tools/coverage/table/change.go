package table

import (
	"go/token"
	"slices"

	"simulacrum/internal/tools/coverage/decision"
)

// Place is the block that runs when a change decides something, such as the body of a changed if.
type Place struct {
	File  string
	Block *Block // nil in a declaration, and in a file that the command does not contain
}

// Contains reports whether a file is compiled into the command.
func (t *Table) Contains(file string) bool {
	_, ok := t.tree.files[file]
	return ok
}

// Places returns the place of each decision in the working tree, in the same order.
func (t *Table) Places(decisions []decision.Decision) (places []Place) {
	for _, d := range decisions {
		p := Place{File: d.File}
		if f := t.tree.functionAt(d.File, d.Branch.Line); f != nil && d.Kind != decision.Declaration {
			p.Block = f.blockOf(f.tokenAt(d.Branch.Line, d.Branch.Column))
		}
		places = append(places, p)
	}
	return places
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
