// Package wire is the workloads' client of the PostgreSQL protocol. Unlike a driver, it starts no
// goroutines, sends the same bytes in every run, and lets its caller send invalid messages.
//
// Fault model: the connection may fail at any byte. Methods return an error only for that; an
// ErrorResponse is part of the Response.
package wire
