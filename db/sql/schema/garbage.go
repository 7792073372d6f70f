package schema

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/steps"
	"simulacrum/sim/env"
)

// clean removes one of the spans that were dropped, and the descriptors with the last of it. Spans go whole, beside the transaction: their
// IDs are never used again, so it does not matter how often that is done.
func clean(e *Editor, j *Job) error {
	if len(j.Garbage) > 0 {
		if err := clearSpan(e.t, e.cache.online.DB, j.Garbage[0], e.tx.ReadTimestamp().Add(-e.cache.online.TTL)); err != nil {
			return err
		}
		e.cache.online.Env.Probe(ProbeCleared)
		j.Garbage = j.Garbage[1:]
		return nil
	}
	for _, id := range j.Dropped {
		if e.view.Snapshot.Objects[id] == nil {
			continue
		}
		e.writes = append(e.writes, &kv.DeleteRequest{Key: records.SystemKey(records.DescriptorTable, id)})
		e.log.Objects = append(e.log.Objects, id)
		e.view.Snapshot.Remove(id)
	}
	steps.End(e.statement(), j)
	return nil
}

// clearSpan removes all that a span holds, range by range, if no version there is above the threshold.
func clearSpan(t env.Task, db *kv.DB, s keys.Span, threshold hlc.Timestamp) error {
	for at := s.Key; at.Less(s.EndKey); {
		br, err := db.Batch(t, kv.Header{}, &kv.RangeStatsRequest{Key: at})
		if err != nil {
			return err
		}
		end := br.Responses[0].(*kv.RangeStatsResponse).Desc.EndKey
		if s.EndKey.Less(end) {
			end = s.EndKey
		}
		if _, err := db.Batch(t, kv.Header{}, &kv.GCRequest{Key: at, EndKey: end, Threshold: threshold}); err != nil {
			return err
		}
		if _, err := db.Batch(t, kv.Header{}, &kv.ClearRangeRequest{Key: at, EndKey: end}); err != nil {
			// A leaseholder of an older release refuses a span with intents. A scan resolves them for the next attempt.
			db.Scan(t, at, end, 0)
			return err
		}
		at = end
	}
	return nil
}

// discard writes down a job that removes what the statement has dropped, when its time has come.
func discard(e *Editor) ([]kv.Request, error) {
	o := e.cache.online
	g := &Job{ID: o.JobID(), Kind: records.GarbageJob, User: e.view.Session.User, Status: JobRunning, Created: records.Now(e.tx), Garbage: e.Garbage}
	g.Text = "remove what has been dropped"
	for _, id := range e.log.Objects {
		if h := e.view.Snapshot.Objects[id].Header(); h.Dropped {
			g.Dropped = append(g.Dropped, id)
		}
	}
	e.Garbage = nil
	// The job has no holder. Some node adopts it when this heartbeat expires.
	return records.HoldJob(g, e.tx.ReadTimestamp().Add(o.TTL+laterWrites), "")
}

// laterWrites is how long writers may go on with what is dropped, give or take.
const laterWrites = time.Second

// ProbeCleared marks that the rows of a table or index that was dropped are gone.
const ProbeCleared env.Probe = "sql: a dropped span cleared"

// Probes lists the rare points of the package.
func Probes() []env.Probe { return []env.Probe{ProbeCleared} }
