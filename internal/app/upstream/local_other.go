//go:build !unix

package upstream

import (
	"errors"
)

func launchLocal() (connString string, stop func(), err error) {
	return "", nil, errors.New("a temporary server needs a Unix system: give the URL of a running one")
}
