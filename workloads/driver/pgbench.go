package driver

import (
	"slices"
	"time"
)

// Pgbench holds the schema, scripts and options of the workload "pgbench".
type Pgbench struct {
	// Schema is run once before the clients start. It may be nil.
	Schema  *ScriptFile
	Scripts []ScriptFile
	// Variables are defined in every client, like those of pgbench -D.
	Variables map[string]string
	// MaxTries limits how often a script is run if it fails with 40001 or 40P01. The default is 10.
	MaxTries int
	// AllowErrors are the SQLSTATEs, or classes of them, with which a script may end.
	AllowErrors []string
	// Schedule, if not nil, lists the only script runs that clients start.
	Schedule []ScriptStart
}

// ScriptFile is a text in pgbench's language.
type ScriptFile struct {
	Name, Text string
	Weight     int // relative to the other scripts
}

// ScriptStart is the start of one run of a script.
type ScriptStart struct {
	At             time.Duration // true time; a client that is busy then starts later
	Client, Script string
	Seed           int64 // of the script's random functions
}

// ScriptIndex returns the index of the first script with a name, or -1.
func (p *Pgbench) ScriptIndex(name string) int {
	return slices.IndexFunc(p.Scripts, func(s ScriptFile) bool { return s.Name == name })
}
