// Package txnwatch records what the transactions of SQL clients read and write, as their gateways
// see it, and has internal/verdict/observed judge them. It needs no knowledge of the clients, so it works
// for any program.
//
// A Recorder has one Follower for each connection, and a Follower has at most one open Txn.
// Recording changes nothing in the run. Only a search for races and an ExternalClient can delay or
// fail a statement.
package txnwatch
