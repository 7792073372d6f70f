// Package invariant evaluates a query of -always over a connection.
package invariant
