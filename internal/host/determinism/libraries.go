package determinism

import (
	"go/ast"
	"path"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// encodedInMapOrder lists the map fields that libraries write to the wire in iteration order,
// with what to do instead. The analyzers do not read the code of libraries.
var encodedInMapOrder = map[string]string{
	"github.com/jackc/pgx/v5/pgproto3.StartupMessage.Parameters":    "encode the message from a slice, as sessions.StartupMessage does",
	"github.com/jackc/pgx/v5/pgproto3.ErrorResponse.UnknownFields":  "use the named fields",
	"github.com/jackc/pgx/v5/pgproto3.NoticeResponse.UnknownFields": "use the named fields",
}

// checkLibraryLiteral reports the fields of a literal that are in encodedInMapOrder.
func checkLibraryLiteral(pass *analysis.Pass, literal *ast.CompositeLit) {
	for _, element := range literal.Elts {
		pair, ok := element.(*ast.KeyValueExpr)
		if !ok {
			return
		}
		field, ok := pair.Key.(*ast.Ident)
		if !ok {
			return
		}
		name := strings.TrimPrefix(pass.TypesInfo.TypeOf(literal).String(), "*") + "." + field.Name
		if instead := encodedInMapOrder[name]; instead != "" {
			pass.Reportf(field.Pos(), "%s is encoded in map order, which differs from run to run; %s", path.Base(name), instead)
		}
	}
}
