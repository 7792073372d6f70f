// Package sessions generates random SQL sessions as messages of the PostgreSQL wire protocol and checks
// the server's responses against a model of the session.
//
// A session mixes transaction control, savepoints, SET, DDL, errors, query strings of several
// statements, prepared statements, portals, cursors, COPY and cancel requests, in the simple and the
// extended protocol. It disconnects in whatever state it has reached. Each session enables its own
// subset of these features and uses its own rows, so the model predicts every response exactly.
// The tests run the same sessions on PostgreSQL, which keeps the model honest.
//
// Fault model: with Options.Faults any request may fail with a transient error or lose its connection.
// The responses up to that point and the resulting transaction status are still checked. The session
// then ends, and its rows must be those of a commit that was acknowledged or may have taken effect.
package sessions
