package ddl

import (
	"math/rand/v2"

	"simulacrum/workloads/internal/sqlgen/ddl"
)

// These types are used outside the workloads.
type (
	Statement = ddl.Statement
	Table     = ddl.Table
)

// These constants are used outside the workloads.
const (
	OK = ddl.OK
)

// Change calls [ddl.Change].
func Change(r *rand.Rand, t *Table) *Statement { return ddl.Change(r, t) }

// Create calls [ddl.Create].
func Create(name string) *Statement { return ddl.Create(name) }

// Fill calls [ddl.Fill].
func Fill(name string) *Statement { return ddl.Fill(name) }

// Look calls [ddl.Look].
func Look(name string) string { return ddl.Look(name) }

// New calls [ddl.New].
func New(name string) *Table { return ddl.New(name) }

// Use calls [ddl.Use].
func Use(r *rand.Rand, t *Table) *Statement { return ddl.Use(r, t) }
