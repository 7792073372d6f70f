// Crosscheck type-checks the packages of a module and their tests for other systems.
//
//	go run ./internal/tools/crosscheck [GOOS/GOARCH...]
//
// Without arguments it checks darwin/arm64, linux/arm64 and windows/amd64. It prints each error
// with its system, and exits with code 1 if there is one.
//
// It reads all dependencies from source and compiles nothing, so a system takes seconds where
// go vet takes minutes. It does not run the analyzers of go vet, and does not read assembly.
package main

import (
	"fmt"
	"os"
)

var defaultSystems = []string{"darwin/arm64", "linux/arm64", "windows/amd64"}

func main() {
	systems := os.Args[1:]
	if len(systems) == 0 {
		systems = defaultSystems
	}
	files := newFileCache()
	exitCode := 0
	for _, system := range systems {
		problems, err := checkSystem(files, ".", system)
		if err != nil {
			fmt.Fprintln(os.Stderr, "crosscheck:", err)
			os.Exit(2)
		}
		for _, problem := range problems {
			fmt.Printf("%s: %s\n", system, problem)
			exitCode = 1
		}
	}
	os.Exit(exitCode)
}
