// Rename changes the path of the module in a git checkout. It is the command behind make rename:
//
//	go run ./internal/tools/rename [-C CHECKOUT] HOST/PATH
//
// It edits all text files that git does not ignore, because the path also occurs in string
// literals, patches, scripts and the manual. A path without a host is the same word as the
// product's name, which must stay in cache folders, stored formats and prose. So the word counts as
// the path only in these places:
//
//   - before a top-level folder of the checkout, as in OLD/sim/env, and in OLD/... and `OLD/`;
//   - in a directive of go.mod, as in module OLD, OLD v0.0.0 and OLD => ../..;
//   - as an argument of go get, go list or go mod, as in -require OLD@v0.0.0.
//
// Go code that needs the bare path takes it from package modpath. TestNoUseOfThePathIsMissed
// reports any other text that looks like the path.
package main
