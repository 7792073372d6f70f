// Package upstream gives each run of a suite its own copy of a database on a real PostgreSQL, and
// keeps the suite within that copy.
//
// A database is dropped only if all of this holds:
//
//   - Its name has the form simulate_exec_COMMAND_COPY_ALIAS_CHECKSUM, with a correct checksum. The
//     name is the proof of origin, because nothing else can be stored atomically with CREATE DATABASE.
//   - COMMAND is this command. Or no session has the advisory lock COMMAND, which each command holds
//     while it lives, and the database belongs to the same role and has no idle session.
//
// The connection with the lock also creates the databases. If its command is killed, the server
// therefore releases the lock only after a CREATE DATABASE in progress has ended.
//
// A suite sees the names that it expects. Every database that it connects to, creates, alters or
// drops is an alias for one of the copy. Statements on other objects of the whole server are refused.
// That guards against accidents, and is no sandbox: a stored function or a foreign table can reach
// whatever its role can.
package upstream
