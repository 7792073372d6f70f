package guest

// kernel is the state of the Linux facilities that WASI lacks.
type kernel struct {
	space addressSpace
	// uncopied holds the names in Config.Sources of the files and directories whose content is not
	// on the disk yet, by inode. Looked up only.
	uncopied map[uint64]string
	ranges   []lockedRange // of all files
	tests    testNames

	directorySeed uint64 // see orderEntries
}
