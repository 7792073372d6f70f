// Package frontend tests the parts of the SQL layer that face the client: the parser and printer,
// COPY, value formats, protocol errors, variables, catalogs, privileges and administration.
//
// The work is divided into exercises. A trial runs one exercise with random choices, in a database of
// its own and over the PostgreSQL wire protocol. Each exercise has its own oracle, which is a model or
// a round trip. An internal error (XX000) fails any of them. Trials run one at a time, because roles
// and cluster settings are shared.
//
// Fault model: any request may fail with a transient error or lose its connection. The trial then
// ends without a verdict on that request, and the next one starts afresh.
package frontend
