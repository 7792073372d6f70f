package guest

import "golang.org/x/sys/unix"

const (
	// The variables are at the end of an image, and usually less than one part in variablesShare.
	// They are copied, since a store would split a shared huge page.
	variablesShare = 16
	// minShared is the least part of an image that is shared in huge pages. For a smaller program,
	// the copy would be most of a process's memory.
	minShared = 2 * hugePage
)

// showHuge is like show for a memory that starts at a huge page. A large program reads its types
// and tables from more small pages than the TLB covers, so its processes share them in huge pages.
func (i *image) showHuge(all []byte) error {
	shared := (i.size - i.size/variablesShare) / hugePage * hugePage
	if shared < minShared {
		return i.show(all)
	}
	if err := i.mapOver(all[:shared]); err != nil {
		return err
	}
	_ = unix.Madvise(all[:shared], unix.MADV_COLLAPSE) // Linux has it since 6.1
	copy(all[shared:], i.content[shared:])
	return nil
}
