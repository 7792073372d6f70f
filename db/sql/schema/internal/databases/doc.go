// Package databases creates, alters and drops databases and schemas, and the extensions and
// collations that the descriptor of a schema stores.
package databases
