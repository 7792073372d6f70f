// Package placereport turns the survey of replicas and leases into the report's section on
// placement.
package placereport
