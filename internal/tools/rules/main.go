// Rules prints the rules of the database, each with its probe and the code that fires it.
//
//	go run ./internal/tools/rules
package main

import (
	"fmt"
	"go/ast"
	"go/constant"
	"log"
	"strings"

	"simulacrum/db/rules"
	"simulacrum/internal/host/source"
	"simulacrum/sim/env"
)

func main() {
	log.SetFlags(0)
	places, err := findProbes()
	if err != nil {
		log.Fatal("rules: ", err)
	}
	for _, r := range rules.All() {
		fmt.Printf("%s\n    probe %q\n", r.Text, r.Probe)
		for _, place := range places[r.Probe] {
			fmt.Println("   ", place)
		}
	}
}

// findProbes returns the places at which the functions of the database use each probe.
func findProbes() (map[env.Probe][]string, error) {
	root, err := source.Root()
	if err != nil {
		return nil, err
	}
	set, err := source.Load(root, "./db/...", "./cluster/...")
	if err != nil {
		return nil, err
	}
	places := map[env.Probe][]string{}
	for _, p := range set.Packages {
		for _, file := range p.Files {
			for _, d := range file.Decls {
				// Functions such as Probes and HookProbes only list their package's probes.
				if f, ok := d.(*ast.FuncDecl); ok && !strings.HasSuffix(f.Name.Name, "Probes") {
					addUses(places, set, p, f)
				}
			}
		}
	}
	return places, nil
}

// addUses adds the constants of type env.Probe that a function uses.
func addUses(places map[env.Probe][]string, set *source.Set, p *source.Package, f *ast.FuncDecl) {
	for node := range ast.Preorder(f) {
		expr, _ := node.(ast.Expr)
		if v := p.Info.Types[expr]; v.Value != nil && strings.HasSuffix(v.Type.String(), "/sim/env.Probe") {
			probe, at := env.Probe(constant.StringVal(v.Value)), set.Position(node.Pos())
			places[probe] = append(places[probe], fmt.Sprintf("%s:%d: %s", at.Filename, at.Line, f.Name))
		}
	}
}
