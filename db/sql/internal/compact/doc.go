// Package compact encodes the records of the catalog by reflection.
//
//	struct      { number of the field, from 1 | value }* | 0     zero fields are left out
//	pointer     0, or 1 | value
//	slice, map  0 for nil, or 1 | count | elements               keys ascend
//	others      as in package codec
//
// Fields are numbered in the order of their declaration, counting only exported ones. So a new field
// goes at the end of its struct, and stays zero until its version is active.
//
// Fault model: the bytes may be corrupt, or come from a newer build. Unlike with JSON, an unknown
// field is an error, so that a node cannot drop it by rewriting the record.
package compact
