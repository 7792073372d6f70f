package experiments

import (
	"embed"
	"io/fs"
)

//go:embed *.toml
var files embed.FS

// Files returns the experiments, each as NAME.toml.
func Files() fs.FS { return files }
