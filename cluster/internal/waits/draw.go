package waits

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// maxPause outlasts the default deadline of a batch, and leaves time for other rounds.
const maxPause = 80 * time.Second

// drawRound draws the kind of a round, and schedules its sessions and faults.
func (x *Test) drawRound() {
	x.round, x.model = round{}, model{bounds: x.bounds}
	// scale is the longest pause. Some pauses outlast two deadlines of a waiter's batch.
	longest := min(3*batchDeadlineFactor*x.request, maxPause)
	scale := oneOf(x, 100*time.Millisecond, 2*time.Second, 2*time.Second, 2*time.Second, 8*time.Second, longest)
	row, table, advisory := (*Test).rowOperation, (*Test).tableOperation, (*Test).advisoryOperation
	outagePercent := 12
	switch n := x.rng.IntN(35); {
	case n < 1 || n < 3 && x.crowdOverloads: // a crowd costs as much as several other rounds
		scale, outagePercent = 2*time.Second, 30
		x.drawCrowd(scale)
	case n < 7:
		x.drawSessions(scale, x.configureKV, (*Test).keyOperation)
	case n < 13:
		scale = oneOf(x, 4*time.Second, 4*time.Second, longest) // arrivals must be far enough apart to have an order
		x.drawQueue(scale)
	case n < 17:
		x.drawSessions(scale, x.configureSQL, oneOf(x, row, row, row, table, advisory))
	case n < 20:
		x.drawSessions(scale, x.configureSQL, row, row, table, advisory)
		if x.chance(40) {
			x.scriptChanges(x.sessions[len(x.sessions)-1], "t1", oneOf(x, (*Test).jobChange, (*Test).atomicChange))
		}
	case n < 23:
		scale = x.drawCycle()
	case n < 24:
		scale = x.drawCycleThroughStatistics()
	case n < 28:
		scale, outagePercent = x.drawSchemaChanges(), 25
	case n < 31:
		scale = x.drawBystanders()
	default:
		x.log("round of lock requests in a known order")
		x.drawLockGraph()
		return
	}
	for _, s := range x.sessions {
		if s.changesSchema() {
			x.changers++
		}
	}
	x.log("round with pauses of up to %v", scale)
	x.drawFaults(scale, outagePercent)
}

// drawFaults schedules faults of one kind, or none. Their bounds would not hold in combination.
func (x *Test) drawFaults(scale time.Duration, outagePercent int) {
	delay := x.uniform(scale / 2)
	switch n := x.rng.IntN(18); {
	case x.chance(outagePercent):
		x.drawOutage(delay)
	case x.changers > 0 && x.chance(40):
		x.stallsLeft = 1 + x.rng.IntN(2)
	case n < 8:
		x.ordered = false
		x.requestFault, x.requestFaultsLeft = oneOf(x, dropMessage, failAttempt, resetConnections), 1+x.rng.IntN(5)
	case n < 11:
		x.scheduleFault(delay, x.crashClient)
	case n < 16:
		x.scheduleFault(delay, x.changeRange)
	}
}

// drawOutage schedules the outage of a node, either after a delay or at a step of one of its sessions.
func (x *Test) drawOutage(delay time.Duration) {
	x.ordered, x.hadOutage = false, true
	// The first session is the most likely one to hold a lock.
	s := x.sessions[0]
	// A schema change holds its locks only during its call, which a drawn time would often miss.
	if s.changesSchema() || x.chance(25) {
		s.faultStep = x.rng.IntN(len(s.steps))
		s.fault = func(t env.Task) { x.runOutage(t, s.gateway) }
		return
	}
	node := oneOf(x, s.gateway, s.gateway, x.drawNode())
	x.scheduleFault(delay, func(t env.Task) { x.runOutage(t, node) })
}

// scheduleFault runs a fault after a delay. The round lasts until it has returned.
func (x *Test) scheduleFault(delay time.Duration, fault func(env.Task)) {
	x.faults = append(x.faults, x.sim.Go("waits fault", func(t env.Task) {
		if err := t.Sleep(delay); err == nil {
			fault(t)
		}
	}))
}

// addSession schedules the start of a session, which the caller completes.
func (x *Test) addSession(delay time.Duration, client string) *session {
	s := &session{client: client, gateway: x.drawNode()}
	s.name = fmt.Sprint("session ", len(x.sessions)+1)
	x.sessions = append(x.sessions, s)
	x.sim.Schedule(delay, "start a session", func() { x.start(s) })
	return s
}

// drawSessions draws a session for each of some clients. The first one holds its locks for longest,
// so that the others queue behind it.
func (x *Test) drawSessions(scale time.Duration, configure func(*session, time.Duration), generators ...generator) {
	objects := oneOf(x, 1, 1, 2)
	for i, client := range x.Clients[:max(2, len(x.Clients)-x.rng.IntN(3))] {
		s := x.addSession(time.Duration(min(i, 1))*x.uniform(scale/3), client)
		configure(s, scale)
		for range oneOf(x, 1, 1, objects, objects, objects+1) {
			st := step{oneOf(x, generators...)(x, s, x.rng.IntN(objects)), x.duration(scale / 8)}
			if i == 0 && len(s.steps) == 0 {
				st.pause = scale/4 + x.uniform(scale*3/4)
			}
			s.steps = append(s.steps, st)
		}
		s.adaptToAutocommit(x.commitWait)
	}
}

// drawQueue draws sessions that all want one exclusive lock, and nothing else. Only then is the
// order of their calls the order of their arrival at the lock.
func (x *Test) drawQueue(scale time.Duration) {
	x.ordered = true
	draw := oneOf(x, (*Test).tableOperation, (*Test).advisoryOperation)
	if x.WeakLevels && x.chance(75) {
		draw = (*Test).rowOperation
	}
	for i, client := range x.Clients {
		s := x.addSession(time.Duration(min(i, 1))*x.uniform(scale/3), client)
		s.level, s.ending = readCommitted, oneOf(x, commit, rollback, disconnect)
		st := step{pause: x.duration(scale / 16)}
		for st.queue == "" {
			st.operation = draw(x, s, 0)
		}
		if i == 0 {
			st.pause = scale*3/4 + x.uniform(scale/4)
		} else if x.chance(40) {
			x.setLockTimeout(s, x.timeout(scale)+(scale/8).Truncate(time.Millisecond))
		}
		s.steps = []step{st}
	}
}

// drawCycle draws transactions that use two objects in opposite orders. Each object has its own kind
// of lock, so a deadlock may span several of the database's mechanisms.
func (x *Test) drawCycle() (scale time.Duration) {
	scale = time.Second
	var objects [2]generator
	for n := range objects {
		objects[n] = oneOf(x, (*Test).rowOperation, (*Test).rowOperation, (*Test).rowOperation, (*Test).tableOperation, (*Test).advisoryOperation)
	}
	for i, client := range x.Clients[:min(oneOf(x, 2, 3), len(x.Clients))] {
		s := x.addSession(x.duration(scale/4), client)
		x.configureForDeadlock(s, scale)
		first, second := i%2, 1-i%2
		closing := objects[second]
		if i == 0 && x.chance(50) {
			closing = (*Test).statisticsOperation
		}
		s.steps = []step{{objects[first](x, s, first), scale/2 + x.uniform(scale/2)}, {operation: closing(x, s, second)}}
	}
	return scale
}

// drawCycleThroughStatistics draws a deadlock with an edge that the database cannot see: historical
// statistics read their table in a transaction of their own. One session writes a row of that table,
// and then wants a lock that the other holds. That lock can be of any kind. drawCycle seldom closes
// such a cycle, because its operations need not conflict.
func (x *Test) drawCycleThroughStatistics() (scale time.Duration) {
	scale = time.Second
	holder := x.addSession(0, x.Clients[0])
	writer := x.addSession(x.duration(scale/4), x.Clients[1])
	x.configureForDeadlock(holder, scale)
	x.configureForDeadlock(writer, scale)
	// Object 0 would be the table that the writer has already locked.
	const object = 1
	lock := oneOf(x, (*Test).rowOperation, (*Test).tableOperation, (*Test).advisoryOperation)
	var held, wanted operation
	for wanted.noWait || !conflict(held.claims, wanted.claims) {
		held, wanted = lock(x, holder, object), lock(x, writer, object)
	}
	// The pause is longer than the age of historical statistics, so that they meet the written row.
	holder.steps = []step{{held, maxStatisticsAge + scale/2}, {operation: x.historicalStatistics()}}
	writer.steps = []step{{x.insert("t0"), scale/4 + x.uniform(2*scale)}, {operation: wanted}}
	return scale
}

// configureForDeadlock configures a SQL transaction without time-outs, which would hide a deadlock that
// the database does not detect.
func (x *Test) configureForDeadlock(s *session, scale time.Duration) {
	x.configureSQL(s, scale)
	s.lockTimeout, s.statementTimeout, s.idleTimeout = 0, 0, 0
	s.ending = oneOf(x, commit, rollback)
}

// drawLockGraph draws transactions whose requests for table and advisory locks a lockHistory judges.
// Each begins with a weak lock, so that most hold one when the waits begin.
func (x *Test) drawLockGraph() {
	x.recordsLocks = true
	objects, tables := oneOf(x, 2, 2, 3), x.rng.IntN(4)
	palette := []mode{mode(x.rng.IntN(int(shareUpdateExclusive))), oneOf(x, exclusive, accessExclusive, accessExclusive)}
	if x.chance(50) {
		palette = append(palette, x.drawMode())
	}
	lock := func(n int, m mode) operation {
		if n < tables {
			return lockTable(n, m)
		}
		return lockAdvisory("pg_advisory_xact_lock", n, m <= share)
	}
	for _, client := range x.Clients {
		s := x.addSession(0, client)
		s.level, s.ending = readCommitted, oneOf(x, commit, rollback, disconnect)
		s.deadlockTimeout = oneOf(x, 10*time.Millisecond, deadlockSearch/2, deadlockSearch, 2*deadlockSearch)
		order := x.rng.Perm(objects)
		s.steps = []step{{lock(order[0], palette[0]), x.uniform(2 * workTime)}}
		for i := range oneOf(x, 1, 1, 2) {
			s.steps = append(s.steps, step{lock(order[(i+1)%objects], oneOf(x, palette...)), x.uniform(2 * workTime)})
		}
	}
}

// adaptToAutocommit accounts for the commit in each statement, or gives a session that needs a transaction block one.
func (s *session) adaptToAutocommit(commitWait time.Duration) {
	for _, st := range s.steps {
		if st.needsBlock && s.ending == autocommit {
			s.ending = commit
		}
	}
	if s.ending != autocommit {
		return
	}
	s.idleTimeout = 0
	for i := range s.steps {
		s.steps[i].extraTime += commitWait
	}
}

func (x *Test) configureKV(s *session, scale time.Duration) {
	s.ending, s.idleTimeout = oneOf(x, commit, commit, rollback), x.idle
	if x.chance(20) {
		s.statementTimeout = x.timeout(scale)
	}
	if x.chance(20) {
		s.client, s.idleTimeout = "", 0
	} else {
		// The gateway sends the batches of remote sessions with its default deadline.
		s.statementTimeout = min(cmp.Or(s.statementTimeout, x.request), x.request)
	}
}

// configureSQL draws the level, the ending and at most one time-out of a SQL session.
func (x *Test) configureSQL(s *session, scale time.Duration) {
	s.level, s.ending = serializable, oneOf(x, commit, commit, commit, rollback, disconnect, autocommit)
	if x.WeakLevels {
		s.level = oneOf(x, readCommitted, readCommitted, readCommitted, readCommitted, "REPEATABLE READ", serializable)
		if x.chance(15) {
			s.ending = rollbackToSavepoint // only then does it release row locks
		}
	}
	switch x.rng.IntN(10) {
	case 0, 1, 2:
		x.setLockTimeout(s, x.timeout(scale))
	case 3:
		s.statementTimeout = x.timeout(scale)
	case 4:
		s.idleTimeout = x.timeout(scale)
	}
}

// drawCrowd draws many transactions of one gateway. Each locks a key of its own, and then
// either pauses or waits for the first transaction.
func (x *Test) drawCrowd(scale time.Duration) {
	// First writes arrive one at a time, because an overloaded node may refuse them.
	const spacing = 5 * time.Millisecond
	gateway, contends := x.drawNode(), x.chance(50)
	for i := range crowdSize {
		s := x.addSession(time.Duration(i)*spacing, "")
		s.gateway, s.steps = gateway, []step{{operation: put(2 + i)}}
		if contends {
			s.steps = append(s.steps, step{operation: put(0)})
		}
		if i == 0 || !contends {
			s.steps[len(s.steps)-1].pause = scale
		}
	}
}

// drawInspection schedules sessions that meet all that a failed gateway may have left behind.
func (x *Test) drawInspection() {
	x.round, x.model = round{}, model{bounds: x.bounds}
	x.log("round of inspection")
	x.addSession(0, "").steps = []step{{operation: scan()}}
	s := x.addSession(0, x.Clients[0])
	s.level = serializable
	for _, draw := range []generator{(*Test).advisoryOperation, (*Test).tableOperation, (*Test).rowOperation} {
		s.steps = append(s.steps, step{operation: draw(x, s, 0)}, step{operation: draw(x, s, 1)})
	}
}

// timeout draws a time-out in whole milliseconds that a call without a wait does not reach.
func (x *Test) timeout(scale time.Duration) time.Duration {
	return (x.prompt + x.commitWait + x.uniform(scale/2)).Truncate(time.Millisecond)
}

// setLockTimeout sets the lock_timeout of s to d, or to a little more if another session has that value.
func (x *Test) setLockTimeout(s *session, d time.Duration) {
	for slices.ContainsFunc(x.sessions, func(other *session) bool { return other.lockTimeout == d }) {
		d += time.Millisecond
	}
	s.lockTimeout = d
}

func (x *Test) drawNode() kv.NodeID { return kv.NodeID(1 + x.rng.IntN(len(x.nodes))) }

func (x *Test) chance(percent int) bool { return x.rng.IntN(100) < percent }

func (x *Test) uniform(limit time.Duration) time.Duration {
	return time.Duration(x.rng.Int64N(int64(limit) + 1))
}

// duration draws a time up to limit, from six binary orders of magnitude.
func (x *Test) duration(limit time.Duration) time.Duration { return x.uniform(limit >> x.rng.IntN(6)) }

func oneOf[T any](x *Test, values ...T) T { return values[x.rng.IntN(len(values))] }
