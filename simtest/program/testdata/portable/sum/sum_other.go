//go:build !amd64

package sum

// Of panics if data is empty.
func Of(data []byte) byte { return data[0] }
