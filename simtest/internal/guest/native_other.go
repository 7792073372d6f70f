//go:build !linux || !amd64

package guest

import "errors"

func compileNative([]byte, *image, string) (engine, error) { return nil, errors.ErrUnsupported }
