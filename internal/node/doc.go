// Package node runs one node of the database in a real process: db/server on internal/node/realenv, with a
// store folder and one port. docs/database.md is its manual.
//
//	            first bytes
//	port --+-- PostgreSQL's --> TLS on request --> local stream --> db/sql/pgwire
//	       +-- socket.Hello, only with Trust ------------+--> db/rpc, or one administrative Request
//	       +-- TLS --+-- with a certificate or the secret -+
//	       |         `-- HTTPS --+
//	       `-- HTTP -------------+--> /metrics, /health
//
// With certificates, only a cancel request is accepted without TLS. Without them, the port must be
// on loopback, and peers prove that they can read a secret of the node's user.
//
// Fault model: the process may be killed at any moment, also while it creates its store. Anyone who
// reaches the port may send any bytes. The holder of a node certificate or of the secret is
// trusted completely.
// While the node is down, its files may be removed or replaced; see db/storage and db/server.
package node
