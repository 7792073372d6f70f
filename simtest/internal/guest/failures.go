package guest

// callFailer is a file system that injects errors into calls that change nothing. Its other methods
// cannot do that, because the host also calls them to resolve names and to set attributes.
type callFailer interface {
	// FailCall returns the error of an open, stat, read, list or mmap of an inode, or nil.
	FailCall(call, name string, inode uint64) error
}

// injectedError returns the error that the file system injects into a call of the program, or 0.
func (g *guest) injectedError(call, name string, inode uint64) errno {
	if fs, ok := g.fs.(callFailer); ok {
		return g.failed(fs.FailCall(call, name, inode))
	}
	return 0
}
