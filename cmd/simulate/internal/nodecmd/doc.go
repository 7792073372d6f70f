// Package nodecmd is the subcommand simulate node: it starts real nodes, administers them, and makes
// their certificates. Package internal/node does the work.
package nodecmd
