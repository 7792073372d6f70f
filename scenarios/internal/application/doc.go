// Package application deploys a user's programs beside the database in one simulation, and distinguishes
// their connections from those of the run's own checks.
package application
