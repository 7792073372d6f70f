package decision

import (
	"go/ast"
	"reflect"
	"slices"
)

// pair holds the indexes of two nodes that are versions of each other.
type pair struct{ own, other int }

// align pairs the nodes of two lists in order, so that the sum of their similarities is largest.
func align[N ast.Node](c comparison, own, other []N) (pairs []pair) {
	// Most lists differ in a few nodes, and the table below takes quadratic time.
	head, tail, shorter := 0, 0, min(len(own), len(other))
	for head < shorter && c.equal(own[head], other[head]) {
		pairs = append(pairs, pair{head, head})
		head++
	}
	for head+tail < shorter && c.equal(own[len(own)-1-tail], other[len(other)-1-tail]) {
		tail++
	}
	a, b := own[head:len(own)-tail], other[head:len(other)-tail]
	// best[i][j] is the largest sum for a[i:] and b[j:].
	best := make([][]float64, len(a)+1)
	for i := range best {
		best[i] = make([]float64, len(b)+1)
	}
	for i := range slices.Backward(a) {
		for j := range slices.Backward(b) {
			best[i][j] = max(best[i+1][j], best[i][j+1], best[i+1][j+1]+c.similarity(a[i], b[j]))
		}
	}
	for i, j := 0, 0; i < len(a) && j < len(b); {
		switch best[i][j] {
		case best[i+1][j]:
			i++
		case best[i][j+1]:
			j++
		default:
			pairs = append(pairs, pair{head + i, head + j})
			i++
			j++
		}
	}
	for ; tail > 0; tail-- {
		pairs = append(pairs, pair{len(own) - tail, len(other) - tail})
	}
	return pairs
}

// similarity returns 0 for nodes of different types, and otherwise the square of their share of
// common tokens. The square makes one equal pair worth more than two vaguely similar ones.
func (c comparison) similarity(own, other ast.Node) float64 {
	if !sameType(own, other) {
		return 0
	}
	a, b := c.own.wordsOf(own), c.other.wordsOf(other)
	unused := map[string]int{}
	for _, word := range a {
		unused[word]++
	}
	common := 0
	for _, word := range b {
		if unused[word] > 0 {
			unused[word]--
			common++
		}
	}
	share := float64(2*common) / float64(max(len(a)+len(b), 1))
	if c.haveEqualHeads(own, other) {
		share = (1 + share) / 2
	}
	return share * share
}

// haveEqualHeads reports whether two ifs or cases differ at most in their bodies. They are then
// likely to be versions of each other, however much the bodies have changed.
func (c comparison) haveEqualHeads(own, other ast.Node) bool {
	switch own := own.(type) {
	case *ast.IfStmt:
		return c.equal(own.Cond, other.(*ast.IfStmt).Cond)
	case *ast.CaseClause:
		return slices.EqualFunc(own.List, other.(*ast.CaseClause).List, func(a, b ast.Expr) bool { return c.equal(a, b) })
	}
	return false
}

// equal reports whether two nodes, which may be nil, have the same tokens.
func (c comparison) equal(own, other ast.Node) bool {
	return slices.Equal(c.own.wordsOf(own), c.other.wordsOf(other))
}

func sameType(a, b ast.Node) bool { return reflect.TypeOf(a) == reflect.TypeOf(b) }
