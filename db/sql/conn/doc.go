// Package conn runs one SQL connection at its gateway. It dispatches statements, plans and executes
// them in a KV transaction, and retries that transaction when it can.
//
//	Conn.Query                           the simple protocol: all statements of a string
//	Conn.Prepare, Bind, Execute, Sync    the extended protocol
//
//	             +-> txnstate   transaction state; calls txnHandler.End when a transaction ends
//	             +-> portal     prepared statements, portals, cursors
//	Conn --------+-> settings   session variables, with a stack for savepoints
//	             +-> admin      statistics, splits, relocation
//	Server ------+-> jobs       schema change jobs
//
// Results go to a Sink, which the wire protocol, the prompt or a workload implements. They pass
// through a buffer (results_buffer_size). While the client has seen nothing that depends on the
// transaction's reads, a serialization failure is retried automatically. Afterwards the client
// receives 40001.
//
// Only errors of type *sqlstate.Error leave the package; translate converts those of lower layers.
package conn
