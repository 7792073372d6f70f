package queries

import "simulacrum/workloads/internal/sqlgen/queries"

// These types are used outside the workloads.
type (
	Alternatives = queries.Alternatives
	Answer       = queries.Answer
	Client       = queries.Client
	Generated    = queries.Generated
	Options      = queries.Options
)

// These constants are used outside the workloads.
const (
	MissingInMemory = queries.MissingInMemory
)
