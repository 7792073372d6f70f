// Package portal holds the prepared statements, portals and cursors of a SQL session.
//
// A [Statement] is parsed text with its cached plan. A [Portal] is a statement with arguments and a
// position in its result. A cursor is a portal that DECLARE created; both share one namespace, as in
// PostgreSQL. A [Set] names statements and portals and ends portals with their transaction or
// savepoint. Prepared statements are not transactional.
//
// The package neither plans nor executes. Package conn does, and passes in a [Source] of rows.
// A portal buffers at most [MaxBuffered] bytes.
package portal
