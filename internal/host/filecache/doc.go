// Package filecache keeps results that are slow to compute in a folder that processes share. It is
// only an optimization, so it ignores errors.
package filecache
