// Quick vets and tests the packages that the working tree's change affects. make quick runs it.
//
//	go run ./internal/tools/quick [-base COMMIT] [-all] [-n]
//
// The change is every staged, unstaged, untracked or deleted file. It selects:
//
//	changed file               all tests of     short tests of
//	source or embedded file    its package      the packages that import it
//	test file or test data     its package
//	go.mod or go.sum                            every package
//	Markdown file              internal/tools/house
//
// A package without tests is tested by its importers, so these take its place. A package whose
// tests name the file by a relative path, as those of the manual do, is tested too. Paths that are
// computed at run time are not found.
//
// Nearly every slow test depends on the whole database, so following all imports would select most
// of the suite for most changes. Indirect importers are therefore listed as left out, unless -all
// is given. So are tests that walk a tree of packages. The packages whose tests all run are also
// vetted, and checked against the rules of internal/tools/house.
//
// Exit codes: 0 passed, or nothing has changed; 1 vet or a test failed; 2 usage, or git or go list
// failed.
package main
