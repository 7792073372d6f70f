// Package sqlclient defines the result of a SQL statement and the session that returns it, for all
// workloads. The public packages export them under their own names, such as driver.SQLResult.
// JobWatch follows the unfinished schema changes at the end of a run.
package sqlclient
