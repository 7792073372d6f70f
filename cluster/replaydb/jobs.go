package replaydb

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker/history"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/sql/schema"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/workloads/replay"
)

// jobStep is one committed version of a job's record.
type jobStep struct {
	*schema.Job
	at    hlc.Timestamp
	event uint64
}

// jobSteps returns the steps of each schema change job, oldest first.
func (d *Database) jobSteps() [][]jobStep {
	var all [][]jobStep
	for _, versions := range d.record.Histories(schema.JobRecords()) {
		if len(d.decodeJob(versions[0]).Tables) == 0 {
			continue // garbage collection or a migration
		}
		var steps []jobStep
		for i, v := range versions {
			if i == 0 || !always.Reencodes(versions[i-1], v) {
				steps = append(steps, jobStep{d.decodeJob(v), v.Timestamp, v.Event})
			}
		}
		all = append(all, steps)
	}
	return all
}

func (d *Database) decodeJob(v always.Version) *schema.Job {
	j := d.jobRecords[string(v.Value)]
	if j == nil {
		var err error
		if j, err = schema.DecodeJob(v.Value); err != nil {
			panic("replaydb: unreadable job record: " + err.Error())
		}
		d.jobRecords[string(v.Value)] = j
	}
	return j
}

// Jobs implements replay.Database.
func (d *Database) Jobs() map[history.Timestamp]*serial.Job {
	jobs := map[history.Timestamp]*serial.Job{}
	for _, steps := range d.jobSteps() {
		jobs[timestamp(steps[0].at)] = course(steps)
	}
	return jobs
}

// course derives from a job's records when its change became visible and when it ended.
func course(steps []jobStep) *serial.Job {
	j := &serial.Job{}
	// A drop is visible from its first step on, and a type change once it drops the old column.
	if i := slices.IndexFunc(steps, func(s jobStep) bool {
		return s.Failure == nil && (s.Back || s.Status == schema.JobSucceeded)
	}); i >= 0 {
		j.Visible = timestamp(steps[i].at)
	}
	last := steps[len(steps)-1]
	if last.Status.Ended() {
		j.End = timestamp(last.at)
	}
	if err := last.Err(); err != nil {
		j.Failure = failure(err)
	}
	return j
}

// AuditJobs implements replay.Database.
func (d *Database) AuditJobs() replay.Audit {
	var a replay.Audit
	for _, steps := range d.jobSteps() {
		a.Checked++
		for i, s := range steps[1:] {
			if problem := invalidTransition(steps[i].Job, s.Job); problem != "" {
				a.Problems = append(a.Problems, fmt.Sprintf("job %d (%s) %s, at %s", s.ID, s.Text, problem, s.at))
				a.Event = cmp.Or(a.Event, s.event)
				break
			}
		}
	}
	return a
}

// invalidTransition returns the reason why one version of a job's record must not follow another, or "".
func invalidTransition(from, to *schema.Job) string {
	progressed := from.Rows != to.Rows || from.Filled != to.Filled || from.Valid != to.Valid
	switch {
	case from.Status.Ended():
		return "changed after it had " + string(from.Status)
	case from.Status == schema.JobPaused && (progressed || to.Status != schema.JobRunning && to.Status != schema.JobReverting):
		return "took a step while it was paused"
	case from.Failure != nil && to.Status != schema.JobReverting && to.Status != schema.JobFailed && to.Status != schema.JobCanceled:
		return "became " + string(to.Status) + " after it had started to revert"
	}
	return ""
}
