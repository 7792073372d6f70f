// Package testdata embeds these scripts for the scenario sql-corpus, which generates SQL from them.
package testdata

import "embed"

// Scripts holds the files of this folder.
//
//go:embed *
var Scripts embed.FS
