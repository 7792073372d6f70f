package sqlclient

import "fmt"

// UnfinishedJobs is the query whose rows a JobWatch observes.
const UnfinishedJobs = "SELECT job_id, status, description, running_status FROM [SHOW JOBS] WHERE finished IS NULL AND job_type = 'SCHEMA CHANGE'"

// maxJobSteps is the most changes of one job's running status that count as progress, so that a job
// which repeats its work still runs into the time limit. A backfill doubles its steps, and needs far fewer.
const maxJobSteps = 100

// JobWatch reports the progress of unfinished schema changes. Jobs take turns, and with tiny batches and
// distant regions one backfill takes minutes, so a time limit can only apply to the time without progress.
type JobWatch struct {
	// Progress is called if a job has completed a step, or fewer are unfinished than ever. It may be nil.
	Progress func()

	fewest int                   // the least number of unfinished jobs so far
	jobs   map[string]watchedJob // by ID
}

type watchedJob struct {
	runningStatus string
	steps         int
}

// Observe takes the rows of UnfinishedJobs, and returns an error if there are any.
func (w *JobWatch) Observe(rows [][]string) error {
	if len(rows) == 0 {
		return nil
	}
	advanced := len(rows) < w.fewest
	if w.jobs == nil {
		w.jobs, w.fewest = map[string]watchedJob{}, len(rows)
	}
	w.fewest = min(w.fewest, len(rows))
	for _, row := range rows {
		id, runningStatus := row[0], row[3]
		job, known := w.jobs[id]
		if known && job.runningStatus != runningStatus {
			job.steps++
			advanced = advanced || job.steps <= maxJobSteps
		}
		job.runningStatus = runningStatus
		w.jobs[id] = job
	}
	if advanced && w.Progress != nil {
		w.Progress()
	}
	return fmt.Errorf("%d schema changes have not finished, such as %v", len(rows), rows[0])
}
