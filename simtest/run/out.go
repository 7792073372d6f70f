package run

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// CheckFolder makes a folder for files and tries whether it can be written, before a run
// of which the files would be lost. The error is a *UsageError.
func CheckFolder(name string) error {
	err := os.MkdirAll(name, 0o777)
	if err == nil {
		var f *os.File
		if f, err = os.CreateTemp(name, ".try-*"); err == nil {
			f.Close()
			err = os.Remove(f.Name())
		}
	}
	if err != nil {
		return &UsageError{What: "no files can be written: " + err.Error(), Remedy: "name a folder that can be written with -out"}
	}
	return nil
}

// NewFolder creates a folder that did not exist before and returns its name: name itself, or else
// name.2, name.3 and so on. It is for recordings, which cannot be made again. The error is a
// *UsageError.
func NewFolder(name string) (string, error) {
	if err := CheckFolder(filepath.Dir(name)); err != nil {
		return "", err
	}
	for n, next := 2, name; ; n, next = n+1, fmt.Sprintf("%s.%d", name, n) {
		switch err := os.Mkdir(next, 0o777); {
		case err == nil:
			return next, nil
		case !errors.Is(err, os.ErrExist):
			return "", &UsageError{What: err.Error(), Remedy: "name a folder that can be written with -out"}
		}
	}
}
