// Package copydata reads and writes the data of COPY: PostgreSQL's text, CSV and binary formats. It knows types, and no
// tables or connections.
//
// Input may be cut anywhere. A row has at most MaxRow bytes, and an error says in which line it is.
package copydata
