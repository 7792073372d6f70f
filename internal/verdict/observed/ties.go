package observed

// findCircularReads checks that the transactions of one timestamp can be ordered among themselves.
// Each sees the writes of the others, so a writer precedes its readers. Comparing reads with the
// versions at the timestamp does not notice two transactions that read each other's writes.
func (j *judgement) findCircularReads(group []int32) {
	if len(group) < 2 {
		return
	}
	t, ts := &j.table, j.txns[group[0]].TS
	const visiting, done = 1, 2
	state := map[int32]int{}
	var visit func(reader int32)
	visit = func(reader int32) {
		state[reader] = visiting
		for _, r := range j.txns[reader].Reads {
			for _, row := range r.Rows {
				if row.TS != ts {
					continue
				}
				k := t.ids[row.Key]
				v := t.lives[k].at(ts, reader)
				switch {
				case v == nil || v.ts != ts || v.txn < 0:
				case state[v.txn] == visiting:
					j.contradict(reader, v.txn, k, "the first read %s from the second, which depends on the first at the same timestamp")
				case state[v.txn] == 0:
					visit(v.txn)
				}
			}
		}
		state[reader] = done
	}
	for _, i := range group {
		if state[i] == 0 {
			visit(i)
		}
	}
}
