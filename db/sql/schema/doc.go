// Package schema keeps the descriptors of databases, tables, types and roles in the database itself, and
// runs the statements that change them.
//
//	/table 1/primary/"version"             counts the changes of all descriptors
//	/table 2/primary/id                    a descriptor
//	/table 3/primary/database/schema/name  the ID that a name stands for
//	/table 4/primary/name                  a role
//	/table 8/primary/id                    a job
//
// Every transaction reads the version, and no more if this node has the descriptors of that version in its cache. The version
// is in the transaction's read set: if a change commits in between, the transaction does not commit at a later time without
// being run again. A change of the schema is thus one serializable transaction with its backfill, and right without leases.
// Its limit is what fits into a transaction.
//
// With Cache.Use transactions have their descriptors by leases instead (package lease), and what concerns rows is done by jobs:
//
//	delete-only --> write-only --> filled, some hundred rows a transaction --> checked --> public
//	     |              |                |  a duplicate                           |  a row that breaks a constraint
//	   gone <--- delete-only <-----------+----------------------------------------+
//
// Each arrow is a transaction that begins when no lease on a version older than the table's last is left, so that nodes which know two
// adjacent states meet, and no others. The record of the job moves in the same transaction. Its holder says every BeatEvery that it is alive;
// when it falls silent another node goes on. Columns and indexes that replace others (Replacement) are filled in the same way, and take
// their places in a transaction for which the nodes give their leases back. All other changes are such transactions as a whole. An open one
// keeps its changes to itself until it commits (Editor.Keep), if no rows depend on them.
//
// What was dropped is removed by a job of its own when the GC TTL has passed.
//
// Until the first change nothing is stored: a new cluster has the databases defaultdb and postgres, and the role root, by itself.
//
// # Internal packages
//
// This package owns the transaction: the cache and its leases, buffered writes, locks and the commit.
// The meaning of each statement is in an internal package for its kind of object, which dispatch
// selects. Those packages consist of functions over a ddl.Statement, and store their changes only
// through the interface ddl.Writer. Each imports only packages that are listed below it:
//
//	jobs      steps        state changes, backfills and swaps
//	objects   databases    databases, schemas, extensions, collations
//	          tables       CREATE, ALTER and DROP of tables and views
//	          partitions   partitions and inheritance
//	          columns      columns and their types and defaults
//	          constraints  keys, checks, exclusions
//	          regions      regions, localities, zones
//	          routines     functions, procedures, triggers
//	          usertypes    enums, composite types, domains, ranges
//	          indexes      indexes, and rewrites of a table
//	          roles        roles, grants, policies
//	          views        the stored queries of views and policies
//	          sequences    sequences and identity columns
//	context   validate     queries that check existing rows
//	          ddl          Statement, Writer, Cascade
//	reading   tabledesc    functions on one table descriptor
//	          sqltext      stored SQL text
//	          privileges   what each kind of statement needs
//	          lookup       names and privileges
//	          records      keys, encodings, snapshots, job records
//
// The few calls in the other direction, which CASCADE needs, go through ddl.Cascade.
package schema
