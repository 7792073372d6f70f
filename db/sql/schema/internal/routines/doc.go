// Package routines creates, alters and drops functions, procedures, aggregates, operators, casts
// and triggers. Package db/sql/internal/routine executes them.
package routines
