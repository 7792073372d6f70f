package replay

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/procedural"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Name is the workload's name in scenarios.
const Name = "replay"

// Definition returns the workload's entry in the registry.
func Definition() driver.Definition {
	return driver.Definition{Name: Name, Reads: "think txn.long txn.pause replay recording", Transactional: true, SQL: true, ChangesSchema: true,
		Doc: "SQL: generated transactions and schema changes, replayed in timestamp order on a reference database",
		New: func(b *driver.Base) (driver.Workload, error) {
			p, err := newPlayback(b.Recording)
			return &Workload{Base: b, playback: p, ready: p != nil}, err
		}}
}

// Workload implements driver.Workload. The caller must call Attach before the run.
type Workload struct {
	*driver.Base
	db        Database
	reference *serial.Reference
	builtIn   *serial.Reference
	// locksTables is set if a schema change waits for the other changes of its table.
	locksTables bool

	gen      *alter.Generator
	routines *procedural.Generator // used instead of gen if Replay.Routines is set
	setup    []*alter.Change       // not yet done
	ready    bool
	// routinesNamed is set once the names are drawn. Every attempt of the set-up must use the same.
	routinesNamed bool
	undropped     []*alter.Trial // whose objects exist, if Replay.Steps is set
	trials        uint64         // that have started
	inTrial       bool           // the other clients must stay to serve its jobs
	held          *heldJob
	playback      *playback // replaces the generators if it is not nil

	log      serial.Log
	attempts []*attempt // parallel to log.Txns
	inFlight []*attempt
	open     []*openChange
	polled   int64    // when lost changes were last looked up
	clients  []string // that have started
	changers []string // the clients that change the schema
	recent   []serial.Statement
	timedOut []hang
	internal []*serial.Mismatch
	requests []*request

	committedChanges []*openChange // in the order in which they were settled

	snapshots []snapshot

	committed, schemaChanges int // acknowledged after the set-up
	auditor                  string
	audited                  bool
	failed                   *serial.Mismatch // the first that Check has reported
}

var (
	_ driver.Quota      = (*Workload)(nil)
	_ driver.Recordable = (*Workload)(nil)
)

// Attach gives the workload its database. Transactions are replayed on reference. builtIn is the
// same code as the database on a single node, and is used to reduce a failure to a script.
// With Replay.Steps, db must also have the methods HoldJobs and DelayBackfills of replaydb.Database.
func (w *Workload) Attach(db Database, reference, builtIn *serial.Reference) {
	w.db, w.reference, w.builtIn = db, reference, builtIn
	if w.Replay.Steps {
		db.HoldJobs(w.holdJob)
		db.DelayBackfills(w.delayJob)
	}
	if w.Replay.Routines {
		w.routines = procedural.New(w.Replay.Postgres)
	}
}

// SetHonorsLevels records whether the database runs each transaction at the isolation level
// that it requests. Schema changes then take table locks.
func (w *Workload) SetHonorsLevels(honors bool) { w.locksTables = honors }

// historyKey stands for all tables in the history.
const historyKey = "tables"

// Name implements driver.Workload.
func (w *Workload) Name() string { return Name }

// Splits implements driver.Workload.
func (w *Workload) Splits() [][]byte { return driver.SplitsOf(w.Slots) }

// Registers implements driver.Workload.
func (w *Workload) Registers(driver.Context) checker.Options { return checker.Options{} }

// Universe implements driver.Workload.
func (w *Workload) Universe() []string { return []string{historyKey} }

// Below these numbers of transactions and schema changes a run is vacuous.
const minCommitted, minSchemaChanges = 50, 10

// BelowQuota implements driver.Quota.
func (w *Workload) BelowQuota(*history.History) bool {
	if w.playback != nil {
		return w.playback.unfinished()
	}
	if w.Replay.Steps && w.Replay.Changers > 0 && w.trials < trialsPerSeed {
		return true
	}
	return w.committed < minCommitted || w.Replay.Changers > 0 && w.schemaChanges < minSchemaChanges
}

// Setup implements driver.Workload. A later incarnation continues where an earlier one died.
func (w *Workload) Setup(t env.Task, dc *driver.Client) error {
	if w.db == nil {
		panic("replay: Setup before Attach")
	}
	if err := driver.AwaitNodes(t, dc); err != nil {
		return err
	}
	c := &client{Workload: w, Client: dc, task: t}
	defer c.disconnect()
	for !w.ready {
		if err := c.setupStep(); err != nil && (t.Sleep(w.Backoff(dc)) != nil || dc.Done()) {
			return err
		}
	}
	return nil
}

// setupBatch is the number of set-up changes in one transaction. Each commit waits for leases.
const setupBatch = 4

var errSetupInterrupted = errors.New("a fault interrupted the set-up")

func (c *client) setupStep() error {
	if c.routines != nil {
		return c.setupRoutines()
	}
	if c.gen == nil {
		return c.createGenerator()
	}
	n := 1
	for n < min(len(c.setup), setupBatch) && joinsTxn(c.setup[0]) && joinsTxn(c.setup[n]) {
		n++
	}
	// If an attempt with a lost answer has committed, the next one fails on both databases.
	if !c.runChanges(c.setup[:n], n > 1 || len(c.setup[0].Statements) > 1, false) {
		return errSetupInterrupted
	}
	c.setup = c.setup[n:]
	c.ready = len(c.setup) == 0
	return nil
}

// joinsTxn reports whether a change can run inside an explicit transaction.
func joinsTxn(c *alter.Change) bool {
	return !c.Statements[0].Physical || c.Statements[0].Change != nil
}

// maxLoadedRows keeps joins affordable on a reference without an optimizer.
const maxLoadedRows = 24

func (c *client) createGenerator() error {
	query := func(sql string) ([][]string, error) {
		res, err := c.KV.(driver.SQL).Exec(c.task, sql)
		return res.Rows, err
	}
	catalog, err := smith.LoadCatalog(query)
	if err != nil {
		return err
	}
	regions, err := query("SELECT region, cardinality(zones) FROM [SHOW REGIONS FROM CLUSTER] ORDER BY 1")
	if err != nil {
		return err
	}
	if len(regions) < c.Regions {
		return errors.New("the gateway does not know all regions yet")
	}
	o := alter.Options{Postgres: c.Replay.Postgres}
	for _, row := range regions {
		zones, _ := strconv.Atoi(row[1])
		o.Regions, o.Nodes = append(o.Regions, row[0]), o.Nodes+max(zones, 1)
	}
	disabled := smith.IndexHints | smith.Bulk // a hint outlives its index, and only the reference would notice
	if o.Postgres || len(o.Regions) > 1 {
		disabled |= smith.OtherDatabases
	}
	options := smith.Options{Seed: c.Rand.Uint64(), Prefix: "r", Names: smith.KeywordNames, Disable: disabled,
		Postgres: o.Postgres, Deterministic: true, MaxRows: maxLoadedRows}
	if c.Replay.Steps {
		options.Enable, options.Disable = smith.AllFeatures&^smith.EdgeValues, disabled|smith.OtherDatabases
		c.gen = alter.New(smith.New(catalog, options), o)
		c.setup = c.gen.SetupWithoutTables()
		return nil
	}
	c.gen = alter.New(smith.New(catalog, options), o)
	c.setup = slices.Concat(c.gen.Setup(), c.gen.Spread())
	return nil
}

// changerPace shortens the pauses between schema changes, which spend most of their time waiting.
const changerPace = 2

// Run implements driver.Workload.
func (w *Workload) Run(t env.Task, dc *driver.Client) {
	if !slices.Contains(w.clients, dc.Name()) {
		w.clients = append(w.clients, dc.Name())
	}
	for !w.ready {
		if !w.Wait(t, dc, 250*time.Millisecond) {
			return
		}
	}
	if len(w.changers) < w.Replay.Changers && !slices.Contains(w.changers, dc.Name()) {
		w.changers = append(w.changers, dc.Name())
	}
	c := &client{Workload: w, Client: dc, task: t}
	defer c.disconnect()
	if w.playback != nil {
		c.playRecording()
		c.idle()
		return
	}
	step, think := c.useTables, w.Think
	change, changeThink := c.changeSchema, w.Think/changerPace
	if w.routines != nil {
		step, change, changeThink = c.useRoutines, c.changeRoutines, w.Think // these changes wait for no job
	}
	if w.Replay.Steps {
		step, think, change = c.serveTrials, trialPoll, c.runTrial
	}
	if slices.Contains(w.changers, dc.Name()) {
		step, think = change, changeThink
	}
	for (!dc.Done() || w.inTrial) && t.Sleep(max(dc.Pause(think), time.Millisecond)) == nil {
		if !step() && t.Sleep(w.Backoff(dc)) != nil {
			return
		}
	}
}
