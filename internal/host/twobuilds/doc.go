// Package twobuilds links the database of another commit into this module's commands.
//
// It copies the commit's db and the working tree's adapter into the user's cache, under other import
// paths, and describes them as an overlay for the go command. The checkout is not changed. Both builds
// share the working tree's sim/env and libraries.
//
// Fault model: several commands may use the cache at once, or be killed. Each file appears by a rename.
package twobuilds
