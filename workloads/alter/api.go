package alter

import (
	"simulacrum/workloads/internal/sqlgen/alter"
	"simulacrum/workloads/internal/sqlgen/smith"
)

// These types are used outside the workloads.
type (
	Change    = alter.Change
	Generator = alter.Generator
	Options   = alter.Options
)

// New calls [alter.New].
func New(s *smith.Generator, o Options) *Generator { return alter.New(s, o) }
