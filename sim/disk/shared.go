package disk

// WriteShared is like Write, but p must never change again. Whole pages that it appends refer to p
// instead of a copy, so many disks, also of different simulations, can hold the same bytes once.
// Whatever changes such a page later, a write or a fault, copies it first.
func (f *file) WriteShared(p []byte) (int, error) {
	c := &f.inode.file
	c.sharing = f.pos >= c.size
	defer func() { c.sharing = false }()
	return f.Write(p)
}

// own replaces shared data by a private copy. It must precede every change to the page's bytes.
func (pg *page) own() {
	if pg.shared && pg.data != nil {
		copied := *pg.data
		pg.data = &copied
	}
	pg.shared = false
}
