package builtins

import (
	"math"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Each product in this file is converted to float64, which keeps processors from fusing it with a sum.

// epsilon is the tolerance of PostgreSQL's geometric comparisons.
const epsilon = 1e-6

func nearly(a, b float64) bool       { return a == b || math.Abs(a-b) <= epsilon }
func clearlyBelow(a, b float64) bool { return a+epsilon < b }
func notAbove(a, b float64) bool     { return a <= b+epsilon }

// samePoint reports whether two points are nearly equal. With a NaN they must be exactly equal, as in PostgreSQL.
func samePoint(p, q types.Point) bool {
	if slices.ContainsFunc([]float64{p.X, p.Y, q.X, q.Y}, math.IsNaN) {
		return types.CompareFloats(p.X, q.X) == 0 && types.CompareFloats(p.Y, q.Y) == 0
	}
	return nearly(p.X, q.X) && nearly(p.Y, q.Y)
}

// extentOf returns a box, or the box that consists of a point.
func extentOf(d types.Datum) types.Box {
	if d.Family() == types.PointType.Family {
		return types.Box{High: types.PointOf(d), Low: types.PointOf(d)}
	}
	return types.BoxOf(d)
}

func boxesOverlap(a, b types.Box) bool {
	return notAbove(a.Low.X, b.High.X) && notAbove(b.Low.X, a.High.X) && notAbove(a.Low.Y, b.High.Y) && notAbove(b.Low.Y, a.High.Y)
}

func boxArea(b types.Box) float64 { return float64((b.High.X - b.Low.X) * (b.High.Y - b.Low.Y)) }

// nearestIn returns the point of a box that is closest to p.
func nearestIn(b types.Box, p types.Point) types.Point {
	return types.Point{X: min(max(p.X, b.Low.X), b.High.X), Y: min(max(p.Y, b.Low.Y), b.High.Y)}
}

func pointDistance(p, q types.Point) types.Datum {
	dx, dy := math.Abs(p.X-q.X), math.Abs(p.Y-q.Y)
	long, short := max(dx, dy), min(dx, dy)
	if short == 0 || math.IsInf(long, 0) {
		return types.Float(long)
	}
	ratio := short / long
	return types.Float(long * math.Sqrt(1+float64(ratio*ratio)))
}

func addGeometricRelations(b *tables) {
	left := relation(extentOf, func(x, y types.Box) bool { return clearlyBelow(x.High.X, y.Low.X) })
	below := relation(extentOf, func(x, y types.Box) bool { return clearlyBelow(x.High.Y, y.Low.Y) })
	for _, rest := range []string{"(point, point) bool", "(box, box) bool"} {
		b.registerOperators([]def{
			{"<<" + rest, left}, {">>" + rest, commuted(left)}, {"<<|" + rest, below}, {"|>>" + rest, commuted(below)},
			{"~=" + rest, relation(extentOf, func(x, y types.Box) bool { return samePoint(x.High, y.High) && samePoint(x.Low, y.Low) })},
		})
	}
	contains := relation(extentOf, func(x, y types.Box) bool {
		return notAbove(x.Low.X, y.Low.X) && notAbove(y.High.X, x.High.X) && notAbove(x.Low.Y, y.Low.Y) && notAbove(y.High.Y, x.High.Y)
	})
	hasPoint := relation(extentOf, func(x, y types.Box) bool { return nearestIn(x, y.Low) == y.Low })
	area := func(d types.Datum) float64 { return boxArea(types.BoxOf(d)) }
	b.registerOperators([]def{
		{"@>(box, box) bool", contains}, {"<@(box, box) bool", commuted(contains)},
		{"@>(box, point) bool", hasPoint}, {"<@(point, box) bool", commuted(hasPoint)},
		{"&&(box, box) bool", relation(extentOf, boxesOverlap)},
		{"&<(box, box) bool", relation(extentOf, func(x, y types.Box) bool { return notAbove(x.High.X, y.High.X) })},
		{"&>(box, box) bool", relation(extentOf, func(x, y types.Box) bool { return notAbove(y.Low.X, x.Low.X) })},
		{"&<|(box, box) bool", relation(extentOf, func(x, y types.Box) bool { return notAbove(x.High.Y, y.High.Y) })},
		{"|&>(box, box) bool", relation(extentOf, func(x, y types.Box) bool { return notAbove(y.Low.Y, x.Low.Y) })},
		{"<>(point, point) bool", relation(types.PointOf, func(p, q types.Point) bool { return !samePoint(p, q) })},
		{"=(box, box) bool", relation(area, nearly)},
		{"<(box, box) bool", relation(area, clearlyBelow)}, {">(box, box) bool", commuted(relation(area, clearlyBelow))},
		{"<=(box, box) bool", relation(area, notAbove)}, {">=(box, box) bool", commuted(relation(area, notAbove))},
	})
}

func isFinitePoint(p types.Point) bool { return p.X-p.X == 0 && p.Y-p.Y == 0 }

// transformPoint applies an arithmetic operator to two points as complex numbers.
func transformPoint(op string, p, q types.Point) types.Point {
	switch op {
	case "+":
		return types.Point{X: p.X + q.X, Y: p.Y + q.Y}
	case "-":
		return types.Point{X: p.X - q.X, Y: p.Y - q.Y}
	case "*":
		return types.Point{X: float64(p.X*q.X) - float64(p.Y*q.Y), Y: float64(p.X*q.Y) + float64(p.Y*q.X)}
	}
	r, norm := transformPoint("*", p, types.Point{X: q.X, Y: -q.Y}), float64(q.X*q.X)+float64(q.Y*q.Y)
	return types.Point{X: r.X / norm, Y: r.Y / norm}
}

func addGeometry(b *tables) {
	for _, op := range []string{"+", "-", "*", "/"} {
		eval := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			x, q := extentOf(a[0]), types.PointOf(a[1])
			if op == "/" && q == (types.Point{}) {
				return nil, sqlstate.New(sqlstate.DivisionByZero, "division by zero")
			}
			high, low := transformPoint(op, x.High, q), transformPoint(op, x.Low, q)
			if isFinitePoint(x.High) && isFinitePoint(x.Low) && isFinitePoint(q) && !(isFinitePoint(high) && isFinitePoint(low)) {
				return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "value out of range: overflow")
			}
			if a[0].Family() == a[1].Family() {
				return low.Datum(), nil
			}
			if op == "*" || op == "/" {
				high, low = low, high // PostgreSQL then swaps equal coordinates, which shows with 0 and -0
			}
			return types.NewBox(high, low).Datum(), nil
		}
		b.registerOperators([]def{{op + "(point, point) point", eval}, {op + "(box, point) box", eval}})
	}
	onExtents := func(f func(x, y types.Box) types.Datum) evalFunc {
		return pure(func(a []types.Datum) types.Datum { return f(extentOf(a[0]), extentOf(a[len(a)-1])) })
	}
	toPoint := onExtents(func(x, y types.Box) types.Datum { return pointDistance(nearestIn(x, y.Low), y.Low) })
	b.registerOperators([]def{
		{"<->(point, point) float", toPoint}, {"<->(box, point) float", toPoint}, {"<->(point, box) float", commuted(toPoint)},
		{"<->(box, box) float", onExtents(func(x, y types.Box) types.Datum { return pointDistance(x.Center(), y.Center()) })},
		{"#(box, box) box", onExtents(func(x, y types.Box) types.Datum {
			if !boxesOverlap(x, y) {
				return nil
			}
			return types.Box{High: types.NewBox(x.High, y.High).Low, Low: types.NewBox(x.Low, y.Low).High}.Datum()
		})},
	})
	enclosing := onExtents(func(x, y types.Box) types.Datum {
		return types.Box{High: types.NewBox(x.High, y.High).High, Low: types.NewBox(x.Low, y.Low).Low}.Datum()
	})
	b.register(scalar.Immutable, []def{
		{"point(float, float) point", pure(func(a []types.Datum) types.Datum {
			return types.Point{X: float64(a[0].(types.Float)), Y: float64(a[1].(types.Float))}.Datum()
		})},
		{"box(point, point) box", enclosing}, {"bound_box(box, box) box", enclosing}, {"center(box) point", casting("box", "point")},
		{"area(box) float", onExtents(func(x, _ types.Box) types.Datum { return types.Float(boxArea(x)) })},
		{"width(box) float", onExtents(func(x, _ types.Box) types.Datum { return types.Float(x.High.X - x.Low.X) })},
		{"height(box) float", onExtents(func(x, _ types.Box) types.Datum { return types.Float(x.High.Y - x.Low.Y) })},
	})
}
