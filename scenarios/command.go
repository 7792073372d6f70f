//go:build command

package scenarios

// What the command imports beyond this package. `go mod tidy` reads files whatever their tags: a module that uses
// the library gets the sums with which `go install simulacrum/cmd/simulate` works there too.
import (
	_ "github.com/gomodule/redigo/redis"
	_ "github.com/jackc/pgx/v5"
	_ "github.com/mattn/go-runewidth"
	_ "github.com/peterh/liner"
	_ "github.com/tetratelabs/wazero"
	_ "github.com/yuin/goldmark/v2/ast"
	_ "golang.org/x/mod/modfile"
	_ "golang.org/x/tools/go/analysis"
)
