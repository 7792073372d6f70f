// Package sequences creates, alters and drops sequences, including those that SERIAL and identity
// columns own. It keeps the defaults that call a sequence in step with its name.
package sequences
