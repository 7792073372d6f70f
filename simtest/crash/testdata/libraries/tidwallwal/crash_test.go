package tidwallwal_test

import (
	"errors"
	"testing"

	"github.com/tidwall/wal"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	crash.CheckLog(t, libraries.Options(), func(dir string) (crash.Log, error) {
		l, err := wal.Open(dir, &wal.Options{SegmentSize: 8192})
		return crash.Log{
			Append: func(entry []byte) error {
				last, err := l.LastIndex()
				return errors.Join(err, l.Write(last+1, entry))
			},
			ReadAll: func() (entries [][]byte, err error) {
				first, firstErr := l.FirstIndex()
				last, lastErr := l.LastIndex()
				err = errors.Join(firstErr, lastErr)
				for i := max(first, 1); i <= last && err == nil; i++ {
					var entry []byte
					entry, err = l.Read(i)
					entries = append(entries, entry)
				}
				return entries, err
			},
			RemoveFirst: func() error {
				first, err := l.FirstIndex()
				return errors.Join(err, l.TruncateFront(first+1))
			},
			RemoveLast: func() error {
				last, err := l.LastIndex()
				return errors.Join(err, l.TruncateBack(last-1))
			},
			Close: l.Close,
		}, err
	})
}
