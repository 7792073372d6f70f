package adversary

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster/internal/forced"
	"simulacrum/cluster/internal/gatewaytest"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/internal/base/swarm"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// Cluster is implemented by cluster.Cluster.
type Cluster interface {
	nemesis.Target
	nemesis.EventCauser
	Sim() *sim.Sim
	Drain(node string) bool
	ServerOf(id kv.NodeID) *server.Server
	Intercept(node string, kind env.Probe, mode nemesis.CutMode) nemesis.Effect
	Buggify(node string, path env.Probe, rate int64) nemesis.Effect
}

// CommitLog reports what the Raft logs have committed. It is implemented by invariants.Watcher.
type CommitLog interface {
	ObserveVersions(func(key keys.Key, ts hlc.Timestamp, writer kv.TxnID, value history.Value))
	CommitTimestamp(id kv.TxnID) (hlc.Timestamp, bool)
}

// Replicas reports on the replicas of all ranges. It is implemented by invariants.Watcher.
type Replicas interface {
	CaughtUp() bool
	LeftOver() string
}

// Config describes the cluster under test.
type Config struct {
	Cluster  Cluster
	Commits  CommitLog
	Replicas Replicas
	// Machines are those of the nodes 1, 2 and so on.
	Machines []*sim.Machine
	// Events are the arguments that Cluster.Cause accepts.
	Events    []string
	MaxOffset time.Duration
	Swarm     *swarm.Choices // may be nil
	// Delayed has the late requests of the cluster. It may be nil.
	Delayed *forced.Network
}

const (
	// stallLimit is how long clients may take after the last fault of a round has healed.
	stallLimit = 40 * time.Second
	// timePerBatch paces the rounds, so that a run without slow moves does not take much longer than others.
	timePerBatch = 5 * time.Millisecond
	// maxLogged is the number of steps that an error lists.
	maxLogged = 150
)

// Test runs rounds on one cluster.
type Test struct {
	Config
	sim   *sim.Sim
	rng   *rand.Rand
	model model

	known          []move             // all that the cluster allows
	repertoire     []move             // of this run
	wrapped        []*server.Server   // by node, the incarnation whose transport is intercepted
	visits         map[point]int      // looked up only
	points         [numClasses]int    // the number of keys of visits
	seriesAt       map[point][][]move // those that are pinned; looked up only
	pinnedCount    int                // of all pinned series
	interruption   *interruption      // the latest, or nil
	waitsOf        map[string]int     // by operation; looked up only
	wantsPowerCut  bool               // see cutPowerBetweenBatches
	rounds         int
	stopping       map[*sim.Proc]*server.Server // see readDuringStop; looked up only
	earlierBatches int                          // of all rounds before this one
	lastValue      int64
	steps          []step
	quotas
	round
}

// round is the state of one round.
type round struct {
	keys      []keys.Key
	calls     []call
	requests  []requestKind
	moves     []move
	levels    []kv.TxnOptions
	movesLeft int
	commits   []target   // the parts of commits that are in flight
	failed    []kv.TxnID // of which a part of the commit has failed
	focus     pointClass
	// eagerness is the expected number of series of moves in the class focus.
	eagerness int
	// lossRate is the percentage of batches that are delayed, lost or repeated.
	lossRate   int
	lossesLeft int
	tasks      []func() (done bool)
	startedAt  sim.Time
	healedAt   sim.Time // of the last fault
	batches    int
	lagged     bool // a follower has missed changes of its range
	readsAhead bool // each move follows a call of readAhead

	commitsInParallel bool     // see favorParallelCommits
	isSolo            bool     // see runSoloRound
	solo              *soloTxn // nil between the transactions of such a round
}

// step is a line of the log. It is formatted only after a violation.
type step struct {
	at     sim.Time
	format string
	args   []any
}

// New returns a test of a cluster whose clients' keys have never been written.
func New(cfg Config) *Test {
	s := cfg.Cluster.Sim()
	x := &Test{Config: cfg, sim: s, rng: s.Rand("adversary"), visits: map[point]int{}, waitsOf: map[string]int{}, wrapped: make([]*server.Server, len(cfg.Machines))}
	x.seriesAt = map[point][][]move{}
	x.stopping = map[*sim.Proc]*server.Server{}
	x.model = newModel(cfg.Commits.CommitTimestamp)
	cfg.Commits.ObserveVersions(func(key keys.Key, ts hlc.Timestamp, writer kv.TxnID, value history.Value) {
		n, _ := value.Int() // 0 for a deletion
		x.model.addVersion(key, version{ts: ts, writer: writer, value: n})
	})
	for _, m := range x.allMoves() {
		x.known = append(x.known, m.choice)
	}
	x.repertoire = drawMix(x.rng.IntN, x.allMoves())
	for i := range len(x.Machines) - 1 {
		x.stepClock(nil, target{node: kv.NodeID(i + 1)})
	}
	if cfg.Delayed != nil {
		cfg.Delayed.Surround = x.surroundLateRequest
	}
	s.OnWait(func(p *sim.Proc, name string) {
		if strings.HasPrefix(name, interruptedTask) {
			x.countWait()
		}
		x.readDuringStop(p, name)
		x.atWait(p, otherWait, name)
	})
	s.OnProbe(func(p *sim.Proc, name env.Probe, _ int64) { x.atWait(p, probe, string(name)) })
	s.OnProbe(x.maybeCutPower)
	return x
}

// Round runs one round, and returns the number of batches that its clients have sent. t must belong to
// no node. The error describes a violation; the Test must not be used after one.
func (x *Test) Round(t env.Task, withFaults bool) (batches int, err error) {
	start := x.startedAt.Add(time.Duration(x.batches*min(len(x.Machines), 2)) * timePerBatch)
	if !withFaults {
		start = x.healedAt
	}
	if err := t.Sleep(max(0, time.Duration(start-x.sim.Now()))); err != nil {
		return 0, err
	}
	x.drawRound(withFaults)
	if err := x.checkGateways(); err != nil {
		return 0, err
	}
	x.startClients()
	var horizon hlc.Timestamp
	err = x.awaitTasks(t)
	for x.movesLeft, x.lossesLeft = 0, 0; err == nil && horizon.IsEmpty(); err = x.awaitTasks(t) {
		// The scan resolves all intents up to its timestamp, so that the logs have every version up to there.
		x.spawn(func(t env.Task, s *server.Server) {
			all := keySpan()
			if now := s.Clock().Now(); x.sendPlain(t, s, kv.Header{Timestamp: now}, &kv.ScanRequest{Key: all.Key, EndKey: all.EndKey}) {
				horizon = now
			}
		})
	}
	if err == nil && x.lagged && x.affords(x.catchUps) {
		x.catchUps.use(x.sim.Now())
		err = x.awaitReplicas(t)
	}
	if err = cmp.Or(x.model.check(horizon), err); err != nil {
		err = fmt.Errorf("%w\nafter these steps:%s", err, x.formatSteps())
	}
	return x.batches, err
}

func (x *Test) startClients() {
	if x.isSolo {
		x.spawn(x.runSoloRound)
		return
	}
	for range 2 + x.rng.IntN(3) {
		x.spawn(func(t env.Task, s *server.Server) {
			for range 1 + x.rng.IntN(3) {
				x.runClient(t, s)
			}
		})
	}
}

// checkGateways makes up for what a single node lacks: ranges that move, and clocks that differ. It
// runs routers and coordinators against models that have both.
func (x *Test) checkGateways() error {
	if len(x.Machines) > 1 {
		return nil
	}
	return cmp.Or(gatewaytest.CheckRouters(x.rng.Uint64()), gatewaytest.CheckCoordinators(x.rng.Uint64()))
}

// drawRound starts a round. x.Swarm can pin what shapes one with faults.
func (x *Test) drawRound(withFaults bool) {
	choices := x.beginChoices(withFaults)
	source := func(name string) func(int) int { return choices.Source(name, x.rng.IntN) }
	x.rounds++
	x.earlierBatches += x.batches
	x.steps = slices.Delete(x.steps, 0, max(0, len(x.steps)-maxLogged))
	x.log("round %d", x.rounds)
	all := slices.Clone(x.model.keys)
	x.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	x.round = round{
		keys:      all[:2+source("keys")(len(all)-1)],
		calls:     drawMix(source("calls"), calls()),
		requests:  drawMix(source("requests"), requestKinds()),
		levels:    []kv.TxnOptions{{}},
		startedAt: x.sim.Now(),
		healedAt:  max(x.healedAt, x.sim.Now()),
	}
	if source("mixed levels")(100) < 20 {
		x.levels = []kv.TxnOptions{{MixedLevels: true}, {Isolation: kv.ReadCommitted}, {Isolation: kv.RepeatableRead, WriteLatest: x.chance(50)}}
	}
	// Replication adds nothing to a solo round but cost.
	if withFaults && len(x.Machines) == 1 && source("solo")(100) < 10 {
		x.shapeSoloRound()
	} else if withFaults {
		if source("buggify")(100) < 25 {
			x.buggifyAll()
		}
		x.forceFrequentPaths(source("frequent paths"))
		if source("parallel commits")(100) < 25 {
			x.favorParallelCommits()
		}
		x.readsAhead = source("reads ahead")(100) < 25
		for range 1 + x.rng.IntN(4) {
			x.moves = append(x.moves, oneOf(x, x.repertoire...))
		}
		x.moves = swarm.Select(choices, "moves", x.moves, x.known, func(m move) string { return m.name })
		x.pinnedCount = len(choices.Pinned(seriesAtPoints))
		x.movesLeft, x.eagerness = 4+source("move count")(16), pick(source("eagerness"), 3, 8, 20)
		x.focus = pick(source("focus"), commitBatch, commitBatch, otherBatch, commitWait, otherWait, probe)
		x.lossesLeft, x.lossRate = 12, pick(source("losses"), 0, 5, 25)
		if source("failed parts")(100) < 30 {
			x.failParts()
		}
	}
}

// awaitTasks waits for all tasks of the round, including those that moves start meanwhile.
func (x *Test) awaitTasks(t env.Task) error {
	for pause := 2 * time.Millisecond; t.Sleep(pause) == nil; pause = min(2*pause, 50*time.Millisecond) {
		if x.sim.Now() > x.healedAt.Add(stallLimit) {
			return fmt.Errorf("clients have not finished %s after the last fault%s", stallLimit, x.formatWaits())
		}
		if x.tasks = slices.DeleteFunc(x.tasks, func(done func() bool) bool { return done() }); len(x.tasks) == 0 {
			break
		}
	}
	return t.Err()
}

// spawn runs fn on a drawn node. The result reports whether fn has returned, or the node is down.
func (x *Test) spawn(fn func(env.Task, *server.Server)) (done func() bool) {
	x.interceptTransports()
	return x.spawnOn(x.drawNode(), fn)
}

func (x *Test) spawnOn(node kv.NodeID, fn func(env.Task, *server.Server)) (done func() bool) {
	return x.spawnNamed(adversaryTask, node, fn)
}

const adversaryTask = "adversary"

func (x *Test) spawnNamed(task string, node kv.NodeID, fn func(env.Task, *server.Server)) (done func() bool) {
	s, p := x.Cluster.ServerOf(node), x.machine(node).Proc()
	finished := s == nil
	done = func() bool { return finished || !p.Alive() }
	if s != nil {
		p.Go(task, func(t env.Task) {
			env.SetRange(p, 0)
			fn(t, s)
			finished = true
		})
		x.tasks = append(x.tasks, done)
	}
	return done
}

func (x *Test) machine(node kv.NodeID) *sim.Machine { return x.Machines[node-1] }

func (x *Test) drawNode() kv.NodeID { return kv.NodeID(1 + x.rng.IntN(len(x.Machines))) }

func (x *Test) chance(percent int) bool { return x.rng.IntN(100) < percent }

// duration draws a time below limit. Each of eight binary orders of magnitude is as likely as another.
func (x *Test) duration(limit time.Duration) time.Duration {
	return 1 + time.Duration(x.rng.Int64N(int64(limit)>>x.rng.IntN(8)+1))
}

func oneOf[T any](x *Test, values ...T) T { return pick(x.rng.IntN, values...) }

func pick[T any](intN func(int) int, values ...T) T { return values[intN(len(values))] }

// weighted is a choice with its usual frequency.
type weighted[T any] struct {
	weight int
	choice T
}

// drawMix returns a list from which to draw. It leaves out some choices other than the first, and
// favours others.
func drawMix[T any](intN func(int) int, choices []weighted[T]) []T {
	mix := []T{choices[0].choice}
	for _, c := range choices {
		mix = append(mix, slices.Repeat([]T{c.choice}, c.weight*pick(intN, 0, 0, 1, 1, 4))...)
	}
	return mix
}

// log records a step. The arguments must not change afterwards.
func (x *Test) log(format string, args ...any) {
	x.steps = append(x.steps, step{x.sim.Now(), format, args})
	if x.sim.Recording() {
		x.sim.Remark(format, args...)
	}
}

func (x *Test) formatSteps() string {
	var b strings.Builder
	for _, s := range x.steps[max(0, len(x.steps)-maxLogged):] {
		fmt.Fprintf(&b, "\n  %s %s", s.at, fmt.Sprintf(s.format, s.args...))
	}
	return b.String()
}

// formatWaits lists the replicas of the test's keys, with their latches, locks and waiting pushes.
func (x *Test) formatWaits() string {
	var b strings.Builder
	for i := range x.Machines {
		if s := x.Cluster.ServerOf(kv.NodeID(i + 1)); s != nil {
			s.VisitReplicas(func(r *replica.Replica) bool {
				if r.Desc().Span().Overlaps(keySpan()) {
					fmt.Fprintf(&b, "\n%s", r)
				}
				if q := r.Requests(); q.Latches().Len()+q.Locks().Len() > 0 {
					fmt.Fprintf(&b, "\n%s", q)
				}
				return true
			})
		}
	}
	return b.String()
}
