//go:build !linux

package guest

import "errors"

// image is for Linux alone: elsewhere each guest fills its own memory.
type image struct{}

func newImage([]byte) (*image, error) { return nil, errors.ErrUnsupported }
func (*image) show([]byte) error      { return errors.ErrUnsupported }
func (*image) data() []byte           { return nil }
func (*image) fill([]byte)            {}
func (*image) close()                 {}
