//go:build !linux

package portable

import "errors"

// MakeQueue fails.
func MakeQueue() error { return errors.ErrUnsupported }

func alignment() int { return 4 }
