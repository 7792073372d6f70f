// Package nemesis stands for the code that draws faults.
package nemesis

// Faults returns the number of faults in a run.
func Faults() int { return 1 }
