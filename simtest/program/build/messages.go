package build

import (
	"go/ast"
	"go/types"
)

// maxHelperDepth limits the helpers through which a message is followed, since they may be recursive.
const maxHelperDepth = 4

// helperIndex follows the message of an assertion from the parameter of a helper to the helper's callers
// in the same package. Its maps are only looked up.
type helperIndex struct {
	info       *types.Info
	parameters map[types.Object]helperParameter
	calls      map[types.Object][]*ast.CallExpr
	uses       map[types.Object]int
}

// helperParameter is a parameter of a function, of a method, or of a variable that holds a function literal.
type helperParameter struct {
	helper       types.Object
	index, count int
}

// indexHelpers returns the index of a package's files.
func indexHelpers(trees []*ast.File, info *types.Info) *helperIndex {
	x := &helperIndex{info: info, parameters: map[types.Object]helperParameter{},
		calls: map[types.Object][]*ast.CallExpr{}, uses: map[types.Object]int{}}
	for _, tree := range trees {
		for n := range ast.Preorder(tree) {
			switch n := n.(type) {
			case *ast.Ident:
				x.uses[info.Uses[n]]++
			case *ast.CallExpr:
				callee := x.objectOf(n.Fun)
				x.calls[callee] = append(x.calls[callee], n)
			case *ast.FuncDecl:
				x.addHelper(n.Name, n.Type)
			case *ast.AssignStmt:
				if f, ok := n.Rhs[0].(*ast.FuncLit); ok {
					x.addHelper(n.Lhs[0], f.Type)
				}
			}
		}
	}
	return x
}

// objectOf returns what a name or a selector refers to, or nil.
func (x *helperIndex) objectOf(e ast.Expr) types.Object {
	switch e := e.(type) {
	case *ast.Ident:
		return x.info.ObjectOf(e)
	case *ast.SelectorExpr:
		return x.info.ObjectOf(e.Sel)
	}
	return nil
}

// addHelper records the parameters of a named function.
func (x *helperIndex) addHelper(name ast.Expr, f *ast.FuncType) {
	p := helperParameter{helper: x.objectOf(name), count: f.Params.NumFields()}
	for _, field := range f.Params.List {
		for _, parameter := range field.Names {
			if object := x.info.Defs[parameter]; object != nil && p.helper != nil {
				x.parameters[object] = p
			}
			p.index++
		}
	}
}

// originsOf returns the expressions that supply a message. They include the message itself if it may
// have further origins.
func (x *helperIndex) originsOf(message ast.Expr, depth int) (origins []ast.Expr) {
	object := x.objectOf(message)
	p, isParameter := x.parameters[object]
	// A second use could change the message, or pass it to another kind of assertion.
	if !isParameter || x.uses[object] > 1 || depth == 0 {
		return []ast.Expr{message}
	}
	followed := 0
	for _, call := range x.calls[p.helper] {
		if len(call.Args) == p.count {
			followed++
			origins = append(origins, x.originsOf(call.Args[p.index], depth-1)...)
		}
	}
	if p.helper.Exported() || followed < max(1, x.uses[p.helper]) {
		origins = append(origins, message)
	}
	return origins
}
