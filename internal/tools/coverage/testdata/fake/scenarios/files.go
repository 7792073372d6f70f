// Package scenarios holds the files that the coverage table hashes.
package scenarios

import (
	"embed"

	"fake/nemesis"
)

//go:embed files/*.toml
var Files embed.FS

// Faults returns the number of faults in each scenario.
func Faults() int { return nemesis.Faults() }
