// Package formats compares the database's encodings with samples that were recorded for each
// cluster version. It fails a test when an encoding changes without a gate. Only tests import it.
//
// A package with encoders has a TestFormats that calls [Run]. The samples are in
// testdata/vN/PACKAGE.txt, one per line: a name, a tab, and JSON or hexadecimal bytes. A version
// inherits the samples of earlier versions, so its files contain only the differences.
//
// [Check] builds sample values by reflection, with a distinct value in every field. The lines named
// "struct" list the fields that a version has; fields of later versions stay zero. Values depend on
// the position in that list, so after renaming a Go type, field or constant, rename it in the files.
//
// TestFormats in internal/tools/house reads the source. It pins enum values, RPC kinds and key prefixes,
// and requires every encoder to be listed with its sample in testdata/encoders.txt. If a refactoring
// removes a constant or a call without changing any bytes, delete its line from source.txt.
//
// This command adds missing samples to the newest version, and never changes a recorded line:
//
//	FORMATS=add go test -p 1 -run TestFormats ./db/... ./internal/node ./internal/tools/house
package formats
