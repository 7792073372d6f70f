package invariants

// ForgetClosed lets a test forge writes in the past of a cluster that has run.
func (w *Watcher) ForgetClosed() { w.closed = newReads() }
