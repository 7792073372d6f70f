// Package found holds recorded runs that once found a bug, and the test that they still pass.
// Package scenarios embeds the files: "found/NAME" names one on the command line.
package found
