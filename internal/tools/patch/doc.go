// Package patch parses unified diffs, applies them in memory, and finds the lines that they change.
// A hunk still applies after it has moved, or after the comments around it were reworded.
package patch
