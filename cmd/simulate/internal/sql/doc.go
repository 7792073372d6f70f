// Package sql is the subcommand "simulate sql": a prompt on a simulated cluster.
//
// Statements go to one node of the cluster of a scenario, and virtual time passes only while they run. Results look
// as psql prints them. Besides psql's commands there are some that begin with a point and concern the cluster: faults, sleep,
// ranges, keys. A script with the same scenario and seed always prints the same.
package sql
