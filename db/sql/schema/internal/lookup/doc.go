// Package lookup resolves names and checks privileges in a snapshot of the catalog, for one
// session. It reads no keys and changes no descriptor.
package lookup
