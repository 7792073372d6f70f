// Package pgwire speaks PostgreSQL's protocol, version 3, at the gateway: what psql, drivers and
// applications send arrives as bytes on one rpc stream and is parsed here, on top of package conn.
//
//	program --TCP--> listener --bytes on a stream--> session --> conn.Conn
//
// It knows startup with settings, cancel requests, simple and extended queries, prepared statements
// and portals, text and binary formats, COPY in both directions, notices, and errors with all
// fields. With Config.RequirePasswords, users authenticate with SCRAM-SHA-256; otherwise they are
// trusted. TLS ends in the listener, so a request for encryption that arrives here is declined.
//
// Fault model: a client may send anything, stop in the middle of a message, or read nothing. Its own
// connection ends or waits, and no other is touched. Messages are limited to MaxMessage bytes. A
// client must log in within LoginTime, and until then its messages are limited to 10,000 bytes.
package pgwire
