// Package scram implements the server's side of SCRAM-SHA-256 (RFC 5802 and RFC 7677), with
// PostgreSQL's format for stored passwords.
//
//	client                                server
//	n,,n=,r=NONCE                    -->  Exchange.Challenge
//	                                 <--  r=NONCE+MORE,s=SALT,i=ITERATIONS
//	c=biws,r=NONCE+MORE,p=PROOF      -->  Exchange.Verify
//	                                 <--  v=SIGNATURE
//
// The server stores a Verifier, which is not enough to log in, and never receives the password.
// Channel binding is not offered, because TLS ends before the bytes reach the database.
//
// Fault model: the client's messages are arbitrary bytes. Both methods return an error with
// SQLSTATE 08P01 for a malformed message, and Verify returns ErrWrongProof for a wrong password.
package scram
