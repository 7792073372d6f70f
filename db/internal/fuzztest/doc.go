// Package fuzztest adds limits on memory and nesting to the fuzz tests of decoders that read bytes
// from the network.
package fuzztest
