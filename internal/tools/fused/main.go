// Fused lists the lines of simulated code for which the compiler fused a floating-point product
// with a sum. It reads an executable for linux/arm64, and is run in the module's root:
//
//	GOOS=linux GOARCH=arm64 go build -o simulate-arm64 ./cmd/simulate
//	go run ./internal/tools/fused simulate-arm64
//
// On arm64, x*y + z is one instruction that rounds once. On amd64 the product is rounded too, so
// the last bit can differ, and a seed then gives another run. A conversion prevents the fusion:
// float64(x*y) + z. The compiler also fuses across statements and inlined calls, which is why this
// tool reads instructions. The analyzer floats of internal/host/determinism sees only the direct form.
//
// It exits with code 1 if it lists a line.
package main

import (
	"debug/elf"
	"debug/gosym"
	"encoding/binary"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/determinism"
	"simulacrum/internal/host/source"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: fused EXECUTABLE")
		os.Exit(2)
	}
	root, err := source.Root()
	exitIf(err)
	lines, err := simulatedFusions(os.Args[1], root)
	exitIf(err)
	for _, line := range lines {
		fmt.Println(line)
	}
	if len(lines) > 0 {
		fmt.Println("arm64 does not round the products in these sums: write float64(x*y) + z, also where the product comes from another line")
		os.Exit(1)
	}
}

func exitIf(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "fused:", err)
		os.Exit(2)
	}
}

// simulatedFusions returns the lines of simulated code that have a fused instruction in the
// executable, except for calls of math.FMA. root is the folder in which the executable was built.
func simulatedFusions(executable, root string) ([]string, error) {
	code, address, table, err := readExecutable(executable)
	if err != nil {
		return nil, err
	}
	if !hasSimulatedFile(table, root) {
		return nil, fmt.Errorf("%s has no simulated code from %s: build it in that folder", executable, root)
	}
	var lines []string
	for offset := 0; offset+4 <= len(code); offset += 4 {
		if !isFused(binary.LittleEndian.Uint32(code[offset:])) {
			continue
		}
		file, line, _ := table.PCToLine(address + uint64(offset))
		name, simulated := simulatedFile(file, root)
		if !simulated {
			continue
		}
		text, err := readLine(filepath.Join(root, name), line)
		if err != nil {
			return nil, err
		}
		// math.FMA rounds once on every processor.
		if !strings.Contains(text, "math.FMA(") {
			lines = append(lines, fmt.Sprintf("%s:%d: %s", name, line, text))
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines), nil
}

// isFused reports whether an instruction is FMADD, FMSUB, FNMADD or FNMSUB of 32 or 64 bits. These
// are the class "floating-point data-processing (3 source)" of Arm's reference manual.
func isFused(instruction uint32) bool { return instruction&0xff800000 == 0x1f000000 }

// readExecutable returns the instructions of an executable, their address and their line table.
func readExecutable(name string) (code []byte, address uint64, table *gosym.Table, err error) {
	file, err := elf.Open(name)
	if err != nil {
		return nil, 0, nil, fmt.Errorf("reading %s: %w", name, err)
	}
	defer file.Close()
	text, lineTable := file.Section(".text"), file.Section(".gopclntab")
	if file.Machine != elf.EM_AARCH64 || text == nil || lineTable == nil {
		return nil, 0, nil, fmt.Errorf("%s is not a Go program for arm64: build it with GOOS=linux GOARCH=arm64", name)
	}
	code, err = text.Data()
	if err != nil {
		return nil, 0, nil, err
	}
	encoded, err := lineTable.Data()
	if err != nil {
		return nil, 0, nil, err
	}
	table, err = gosym.NewTable(nil, gosym.NewLineTable(encoded, text.Addr))
	return code, text.Addr, table, err
}

// simulatedFile returns the name within the module of a file in the line table, and reports whether
// it is simulated code. The table has absolute paths, or import paths after a build with -trimpath.
func simulatedFile(file, root string) (name string, simulated bool) {
	for _, prefix := range []string{filepath.ToSlash(root), modpath.Path} {
		if name, found := strings.CutPrefix(file, prefix+"/"); found {
			return name, determinism.InScope(path.Dir(name)) && !determinism.OnlyDraws(name)
		}
	}
	return "", false
}

func hasSimulatedFile(table *gosym.Table, root string) bool {
	for file := range table.Files {
		if _, simulated := simulatedFile(file, root); simulated {
			return true
		}
	}
	return false
}

// readLine returns a line of a file without its indentation.
func readLine(name string, number int) (string, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	lines := strings.Split(string(text), "\n")
	if number < 1 || number > len(lines) {
		return "", fmt.Errorf("%s has no line %d: build the executable again", name, number)
	}
	return strings.TrimSpace(lines[number-1]), nil
}
