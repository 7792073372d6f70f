package run

import "os"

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
