package house

import (
	"fmt"
	"go/ast"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/types/typeutil"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
	"simulacrum/internal/tools/formats"
)

var (
	// encodingPrimitive matches the functions and types whose users define a format.
	encodingPrimitive = regexp.MustCompile(`^(codec\.Append.*|binary\.(Append|Put).*|json\.(Marshal.*|NewEncoder)|xxhash\..*|` +
		`plan\.encoder|gateways\.Method|socket\.WriteJSON|compact\.Append|records\.Encode.*)$`)
	encoderName = regexp.MustCompile(`(^|\.)[eE]ncode([A-Z]\w*)?$`)
	// keyConstructor matches the functions whose constant arguments name a stored record.
	keyConstructor = regexp.MustCompile(`^(keys\.(StoreKey|IndexPrefix)|records\.SystemKey)$`)
	// limitName matches the constants that count or bound values, and change when one is added.
	limitName = regexp.MustCompile(`^([nN]um|[mM]ax|[mM]in|most)[A-Z]|Flags$`)
	// unpinnedConstants may differ between builds, although they look like part of a format.
	unpinnedConstants = []string{"catalog.All", "conn.newTableID", "conn.oldTableID", "distribute.firstCol",
		"notify.partSize", "catalog.CreateSchema", "roles.columnPrivileges", // made of pinned bits
		"storage.writeChunk", "storage.writeGrowth", "version.Newest", "version.Oldest"}
)

// TestFormats checks what samples cannot show: that every encoder has one, and that no enum value,
// tag, RPC kind or key prefix was added or renumbered. See internal/tools/formats.
func TestFormats(t *testing.T) {
	soak.Slow(t)
	samples := readSampleIndex(t)
	unseen := readEncoderList(t, samples)
	scan := formatScan{pins: map[string]string{}, enums: map[string]bool{}, constants: map[string]bool{}}
	var packages []*source.Package
	for _, p := range load(t).Packages {
		if source.In(p.Rel(), "db") || p.Rel() == "internal/node" || p.Rel() == "internal/node/socket" {
			packages = append(packages, p)
		}
	}
	for _, p := range packages {
		scan.findEnums(p, samples)
		eachDeclaration(p, func(name string, decl ast.Node) {
			if !scan.visit(p, name, decl) && !encoderName.MatchString(name) {
				return
			}
			sampled, listed := unseen[name]
			if delete(unseen, name); !listed {
				t.Errorf("%s: %s is a new encoder. If nodes store or exchange its output, add a gate in db/version and a sample "+
					"for the new version. Then list it in internal/tools/formats/testdata/encoders.txt. See CONTRIBUTING.md.",
					load(t).Position(decl.Pos()), name)
			} else if sampled {
				scan.findConstants(p, decl)
			}
		})
	}
	for _, name := range sortedKeys(unseen) {
		t.Errorf("%s is not an encoder: remove it from internal/tools/formats/testdata/encoders.txt", name)
	}
	for _, p := range packages {
		scan.pinConstants(p, samples)
	}
	formats.Run(t, "source", func(s *formats.Suite) {
		for _, name := range sortedKeys(scan.pins) {
			s.Pin(name, scan.pins[name])
		}
	})
}

// readSampleIndex returns the set of "FILE: SAMPLE" and "TYPE.FIELD" over all versions.
func readSampleIndex(t *testing.T) map[string]bool {
	index := map[string]bool{}
	for _, path := range formats.Must(filepath.Glob(filepath.Join(formats.Dir(t), "v*", "*.txt"))) {
		for name, value := range formats.Must(formats.ReadFile(path)) {
			index[strings.TrimSuffix(filepath.Base(path), ".txt")+": "+name] = true
			if typ, ok := strings.CutPrefix(name, "struct "); ok {
				for field := range strings.FieldsSeq(value) {
					index[typ+"."+field] = true
				}
			}
		}
	}
	return index
}

// readEncoderList returns the listed encoders, and whether each one's output is a format.
func readEncoderList(t *testing.T, samples map[string]bool) map[string]bool {
	encoders, recorded := map[string]bool{}, sortedKeys(samples)
	for sample, names := range formats.Must(formats.ReadFile(filepath.Join(formats.Dir(t), "encoders.txt"))) {
		exempt := strings.HasPrefix(sample, "none: ")
		exists := slices.ContainsFunc(recorded, func(name string) bool { return strings.HasPrefix(name, sample) })
		if !exempt && !exists && sample != "old store" {
			t.Errorf("encoders.txt names the sample %q, which is not recorded: see go doc ./internal/tools/formats", sample)
		}
		for name := range strings.FieldsSeq(names) {
			encoders[name] = !exempt
		}
	}
	return encoders
}

// eachDeclaration visits the functions, variables and constants of p, with names like kv.Txn.Encode.
func eachDeclaration(p *source.Package, visit func(name string, decl ast.Node)) {
	for _, file := range p.Files {
		ast.Inspect(file, func(n ast.Node) bool {
			prefix := p.Types.Name() + "."
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil {
					receiver, _, _ := strings.Cut(types.ExprString(n.Recv.List[0].Type), "[")
					prefix += strings.TrimPrefix(receiver, "*") + "."
				}
				visit(prefix+n.Name.Name, n)
			case *ast.ValueSpec:
				visit(prefix+n.Names[0].Name, n)
			default:
				return true
			}
			return false
		})
	}
}

// qualifiedName identifies an object across packages, which are type-checked separately.
func qualifiedName(o types.Object) string {
	if o == nil || o.Pkg() == nil {
		return ""
	}
	return o.Pkg().Name() + "." + o.Name()
}

func qualifiedTypeName(t types.Type) string {
	if named, ok := types.Unalias(t).(*types.Named); ok {
		return qualifiedName(named.Obj())
	}
	return ""
}

// formatScan collects the constants that are part of a format.
type formatScan struct {
	pins      map[string]string
	enums     map[string]bool // the named types of encoded fields and constants
	constants map[string]bool // the constants that encoders use
}

// visit pins the RPC kinds and key prefixes in decl, and reports whether decl defines a format.
func (f *formatScan) visit(p *source.Package, name string, decl ast.Node) (encodes bool) {
	for n := range ast.Preorder(decl) {
		switch n := n.(type) {
		case *ast.Ident:
			encodes = encodes || encodingPrimitive.MatchString(qualifiedName(p.Info.Uses[n]))
		case *ast.CompositeLit:
			if qualifiedTypeName(p.Info.TypeOf(n)) != "rpc.Kind" {
				continue
			}
			encodes = true
			for _, e := range n.Elts {
				if field := e.(*ast.KeyValueExpr); types.ExprString(field.Key) == "ID" {
					f.pins["RPC kind "+name] = fmt.Sprint(p.Info.Types[field.Value].Value)
				}
			}
		case *ast.CallExpr:
			function := qualifiedName(typeutil.Callee(p.Info, n))
			if !keyConstructor.MatchString(function) {
				continue
			}
			var args []string
			for _, arg := range n.Args {
				if value := p.Info.Types[arg].Value; value != nil {
					args = append(args, value.ExactString())
				}
			}
			if len(args) > 0 {
				f.pins[fmt.Sprintf("key %s(%s)", function, strings.Join(args, ", "))] = ""
			}
		}
	}
	return encodes
}

func (f *formatScan) findEnums(p *source.Package, samples map[string]bool) {
	for _, name := range p.Types.Scope().Names() {
		o := p.Types.Scope().Lookup(name)
		if s, ok := o.Type().Underlying().(*types.Struct); ok {
			for field := range s.Fields() {
				t := field.Type()
				if container, ok := t.(interface{ Elem() types.Type }); ok {
					t = container.Elem()
				}
				if typ := qualifiedTypeName(t); typ != "" && samples[qualifiedName(o)+"."+field.Name()] {
					f.enums[typ] = true
				}
			}
		}
	}
}

func (f *formatScan) findConstants(p *source.Package, decl ast.Node) {
	for n := range ast.Preorder(decl) {
		if id, ok := n.(*ast.Ident); ok {
			if c, ok := p.Info.ObjectOf(id).(*types.Const); ok {
				f.constants[qualifiedName(c)] = true
				if typ := qualifiedTypeName(c.Type()); typ != "" {
					f.enums[typ] = true
				}
			}
		}
	}
}

// pinConstants pins the values of encoded enums, and the tags and flags that encoders use.
func (f *formatScan) pinConstants(p *source.Package, samples map[string]bool) {
	for _, name := range p.Types.Scope().Names() {
		c, ok := p.Types.Scope().Lookup(name).(*types.Const)
		if !ok || limitName.MatchString(name) || slices.Contains(unpinnedConstants, qualifiedName(c)) {
			continue
		}
		if p.Rel() == "db/sql/schema" && f.enums[qualifiedTypeName(c.Type())] {
			continue // forwards a constant of its package records, which is pinned
		}
		pin, typ := "const "+qualifiedName(c), qualifiedTypeName(c.Type())
		if slices.Contains([]string{"time.Duration", "env.Probe", "sqlstate.Code"}, typ) {
			continue // not enums: every build accepts any value
		}
		if f.enums[typ] || f.constants[qualifiedName(c)] || samples["source: "+pin] {
			f.pins[pin] = c.Val().ExactString()
		}
	}
}
