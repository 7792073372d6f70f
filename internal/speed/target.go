package main

// target is one row of the table of speed targets.
type target struct {
	measure, figure, goal string
	met                   bool
}
