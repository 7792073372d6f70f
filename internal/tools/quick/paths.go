package main

import (
	"go/scanner"
	"go/token"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// pathLiterals returns the string literals of a Go file. The leading literal arguments of a call
// of Join count as one path. It ignores errors, which the compiler reports better.
func pathLiterals(file string) []string {
	text, _ := os.ReadFile(file)
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile(file, -1, len(text)), text, nil, 0)
	var literals []string
	joining := false
	for {
		_, kind, literal := s.Scan()
		switch kind {
		case token.EOF:
			return literals
		case token.LPAREN, token.COMMA:
		case token.STRING:
			value, _ := strconv.Unquote(literal)
			if last := len(literals) - 1; joining {
				literals[last] = path.Join(literals[last], value)
			} else {
				literals = append(literals, value)
			}
		default:
			joining = literal == "Join"
			if joining {
				literals = append(literals, "")
			}
		}
	}
}

// outsidePaths returns those literals of the package in dir that lead out of it, as paths relative
// to the module's root.
func outsidePaths(dir string, literals []string) []string {
	// Tests that name the root itself append other literals to it.
	namesRoot := slices.ContainsFunc(literals, func(l string) bool { return path.Join(dir, l) == "." })
	var paths []string
	for _, l := range literals {
		if strings.HasPrefix(l, "../") {
			paths = append(paths, path.Join(dir, l))
		} else if namesRoot && l != "" && l[0] != '*' {
			paths = append(paths, path.Clean(l))
		}
	}
	return paths
}

// matches reports whether a pattern matches file or one of the folders that contain it.
func matches(pattern, file string) bool {
	for ; file != "."; file = path.Dir(file) {
		if ok, _ := path.Match(pattern, file); ok {
			return true
		}
	}
	return false
}
