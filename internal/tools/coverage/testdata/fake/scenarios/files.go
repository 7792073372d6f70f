// Package scenarios holds the files that the coverage table hashes.
package scenarios

import "embed"

//go:embed files/*.toml
var Files embed.FS
