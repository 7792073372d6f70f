// Package sum has assembly for amd64, and portable code with a bug.
package sum

// Of returns a checksum.
func Of(data []byte) byte { return zero() }

func zero() byte
