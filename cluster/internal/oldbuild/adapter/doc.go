// Package adapter implements package oldbuild on the database that it is compiled with.
//
// internal/host/twobuilds copies it next to the database of another commit. So it must compile with every
// commit since version 1, and may use only what that has. version1.go replaces versioned.go for
// commits without db/version.
//
// Fault model: that of package server.
package adapter
