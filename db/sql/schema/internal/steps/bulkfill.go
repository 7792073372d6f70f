package steps

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
)

// Limits of a bulk step, whose index entries are sorted in memory, and of its scans.
const (
	maxBulkRows   = 256 << 10
	maxBulkBytes  = 16 << 20
	bulkPageRows  = 10_000
	bulkPageBytes = 1 << 20
)

// slowBulkStep is the duration above which steps shrink. A step that outlasts the closed timestamp
// must refresh its reads, and one that outlasts the GC TTL can never succeed.
const slowBulkStep = time.Second

// bulkRows returns the number of rows for the next step of a job if that can be a bulk step, or 0.
//
// A bulk step writes index entries outside of its transaction (see fetch.Backfiller), so they must
// not depend on columns that the same step computes. After a conflict the job returns to small
// steps that lock their rows, and grows them again while they succeed.
func bulkRows(e *ddl.Statement, t *catalog.Table, j *records.Job) int {
	addsColumn := slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Job == j.ID })
	small := e.Sizes.BackfillChunk(j.Rows)
	switch {
	case addsColumn || j.Rows < e.Sizes.BulkAfter():
		return 0
	case e.Retried || e.Attempts > 0:
		j.MaxRows = cmp.Or(j.MaxRows, small) // or the next step would be as large as the one that failed
		return 0
	case j.MaxRows == 0:
		return max(small, int(min(4*j.Rows, maxBulkRows)))
	case j.MaxRows <= small:
		return 0
	}
	rows := j.MaxRows
	j.MaxRows = min(rows+rows/2+1, maxBulkRows)
	return rows
}

// fillBulk writes the entries of at most limit rows to the indexes of a pass.
func fillBulk(e *ddl.Statement, t *catalog.Table, j *records.Job, p pass, limit int) error {
	part, err := unfilled(e, t, j)
	if err != nil {
		return err
	}
	// This scan only finds the end of the step. The query of each index reads the rows again.
	rest := part
	rows := 0
	bytes := 0
	for !rest.IsPoint() && rows < limit && bytes < maxBulkBytes {
		h := kv.Header{MaxKeys: int64(min(limit-rows, bulkPageRows)), MaxBytes: bulkPageBytes}
		br, err := e.Txn.Batch(e.Task, h, &kv.ScanRequest{Key: rest.Key, EndKey: rest.EndKey})
		if err != nil {
			return err
		}
		var page []kv.KeyValue
		page, rest = kv.ScanResult(br.Responses[0])
		for i := range page {
			rows++
			bytes += len(page[i].Key) + len(page[i].Value)
		}
	}
	j.Filled = rest.IsPoint()
	if !j.Filled {
		part.EndKey = rest.Key
	}
	j.Rows += int64(rows)
	j.Resume = part.EndKey
	if rows == 0 {
		return nil
	}
	e.Runner.Within(t.ID, part)
	defer e.Runner.Within(t.ID, keys.Span{})
	began := e.Env.Mono()
	err = fillIndexes(e, t, j, p, writeEntriesBulk)
	if e.Env.Mono()-began > slowBulkStep {
		j.MaxRows = rows/2 + 1
	}
	return err
}

// writeEntriesBulk is writeEntries with a fetch.Backfiller.
func writeEntriesBulk(e *ddl.Statement, t *catalog.Table, x *catalog.Index) error {
	spec, sql := entrySource(e, t, x)
	w, err := fetch.NewBackfiller(e.DB, e.Txn, spec)
	if err != nil {
		return err
	}
	if err := forEachRow(e, sql, w.Write); err != nil {
		return err
	}
	return w.Finish(e.Task)
}
