package procedural

import "simulacrum/workloads/internal/sqlgen/procedural"

// These types are used outside the workloads.
type (
	Generator = procedural.Generator
)

// New calls [procedural.New].
func New(postgres bool) *Generator { return procedural.New(postgres) }
