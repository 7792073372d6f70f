package prometheus_test

import (
	"bytes"
	"testing"

	"github.com/prometheus/prometheus/tsdb/wlog"
	"github.com/prometheus/prometheus/util/compression"

	"libraries"
	"simulacrum/simtest/crash"
)

func readAll(dir string) (records [][]byte, err error) {
	segments, err := wlog.NewSegmentsReader(dir)
	if err != nil {
		return nil, err
	}
	defer segments.Close()
	r := wlog.NewReader(segments)
	for r.Next() {
		records = append(records, bytes.Clone(r.Record()))
	}
	return records, r.Err()
}

func TestCrash(t *testing.T) {
	o := libraries.Options()
	o.Survives = crash.Kill // its Sync is meant only for tests
	crash.CheckLog(t, o, func(dir string) (crash.Log, error) {
		w, err := wlog.NewSize(nil, nil, dir, 32<<10, compression.None)
		if err != nil {
			return crash.Log{}, err
		}
		if _, damage := readAll(dir); damage != nil {
			err = w.Repair(damage)
		}
		return crash.Log{
			Append:  func(record []byte) error { return w.Log(record) },
			ReadAll: func() ([][]byte, error) { return readAll(dir) },
			Close:   w.Close,
		}, err
	})
}
