package observed

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// verify plants a lost write in the transactions of a passing verdict, and checks them again.
//
// Unlike a workload, an application need not read what it writes. So if there is no place for a
// loss, the verdict says that nothing was judged, and does not become vacuous.
func (j *judgement) verify(v checker.Verdict) checker.Verdict {
	trial := plant.Trial{Anomaly: "a lost write"}
	for k := range j.table.lives {
		l := &j.table.lives[k]
		for i, lost := range l.versions {
			covered := l.isCovered(i)
			// The initial data has no End, since no client wrote it.
			if lost.txn >= 0 && j.txns[lost.txn].End > 0 && j.txns[lost.txn].End != history.Never {
				trial.Writes++
				if covered {
					trial.Covered++
					if reader := &j.txns[lost.lastReader]; !reader.Stale {
						trial.Survivals = append(trial.Survivals, checker.Window{From: j.txns[lost.txn].End, To: reader.Begin})
					}
				}
			}
			if covered && trial.Planted == nil {
				trial.Planted = func() []checker.Verdict { return j.judgeRead(k, i, i-1) }
				trial.Control = func() []checker.Verdict { return j.judgeRead(k, i, i) }
			}
		}
	}
	if trial.Planted == nil {
		v.Unjudged = true
		v.Sensitivity = &checker.Sensitivity{Untested: "lost writes, because no transaction read a row that another had written"}
		return v
	}
	verdicts := []checker.Verdict{v}
	plant.Conclude(verdicts, slices.Values([]plant.Trial{trial}), "this is a bug in the checker")
	return verdicts[0]
}

// setConsistency records the model that a verified verdict is about. Transactions at several levels
// have none. The planted loss tests real time if its reader began after another client's commit.
func (j *judgement) setConsistency(v *checker.Verdict) {
	switch {
	case j.levels[Serializable] < len(j.order):
		v.SetChecked("")
		return
	case j.o.SkewExceeded:
		v.SetChecked("serializable")
	default:
		v.SetChecked("no-stale-reads")
	}
	if v.Valid != checker.OK || v.Unjudged {
		return
	}
	v.Consistency.Tested = "read-committed"
	for k := 0; k < len(j.table.lives) && !j.o.SkewExceeded; k++ {
		l := &j.table.lives[k]
		for i, version := range l.versions {
			if !l.isCovered(i) {
				continue
			}
			writer, reader := &j.txns[version.txn], &j.txns[version.reader]
			follows := writer.End > 0 && writer.End < reader.Begin && !reader.Stale
			if follows && writer.Client != reader.Client {
				v.Consistency.Tested = v.Consistency.Checked
				return
			}
		}
	}
}

// isCovered reports whether the check would reject a read that missed the i-th version.
func (l *life) isCovered(i int) bool {
	v := &l.versions[i]
	if v.txn < 0 || v.read == nil {
		return false
	}
	if i > 0 && !l.versions[i-1].deleted {
		return true
	}
	// Without the version, the row would be absent.
	return !v.deleted && !l.unsure
}

// noteRead records that the read r of a transaction returned v, which may be nil. A read that may
// skip rows proves no loss.
func (v *version) noteRead(txn int32, r *Read) {
	if v == nil || r.Some {
		return
	}
	v.lastReader = txn
	if v.read == nil {
		v.reader, v.read = txn, r
	}
}

// judgeRead checks an excerpt of the key k: the writers of its i-th version and of the one before,
// and the reader of the i-th, which finds the version found instead, or no row if that is -1.
func (j *judgement) judgeRead(k, i, found int) []checker.Verdict {
	key, versions := j.table.names[k], j.table.lives[k].versions
	var txns []Txn
	for _, v := range versions[max(0, i-1) : i+1] {
		if v.txn >= 0 {
			writer := j.txns[v.txn]
			writer.Text, writer.Reads, writer.Writes = nil, nil, []Write{{Key: key, Delete: v.deleted}}
			txns = append(txns, writer)
		}
	}
	row := Row{Key: key, Absent: true}
	if found >= 0 {
		row.TS, row.Absent = versions[found].ts, versions[found].deleted
	}
	reader, read := j.txns[versions[i].reader], *versions[i].read
	read.Rows, read.After = []Row{row}, 0
	reader.Text, reader.Reads, reader.Writes = nil, []Read{read}, nil
	excerpt := newJudgement(append(txns, reader), Options{SkewExceeded: j.o.SkewExceeded})
	return []checker.Verdict{excerpt.verdict(excerpt.history())}
}
