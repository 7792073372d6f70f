package kv

import "strings"

// diskFullPrefix marks the errors of DiskFullError. Older nodes could not decode a new ErrorKind.
const diskFullPrefix = "a disk is nearly full: "

// DiskFullError returns the BadRequest with which a range refuses a write for lack of disk space.
func DiskFullError(id RangeID) *Error {
	e := Errorf(BadRequest, diskFullPrefix+"too few replicas of r%d have space for the write", id)
	e.RangeID = id
	return e
}

// DiskFull reports whether the error is from DiskFullError.
func (e *Error) DiskFull() bool {
	return e.Kind == BadRequest && strings.HasPrefix(e.Message, diskFullPrefix)
}

// MentionsDiskFull reports whether the text of an error is from DiskFullError.
func MentionsDiskFull(text string) bool { return strings.Contains(text, diskFullPrefix) }
