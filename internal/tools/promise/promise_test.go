package promise

import (
	"context"
	"database/sql"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/jackc/pgx/v5/pgxpool"
	"pgregory.net/rapid"

	"simulacrum/checker"
	_ "simulacrum/checker/graph"
	"simulacrum/checker/history"
	_ "simulacrum/checker/lease"
	_ "simulacrum/checker/txn"
	_ "simulacrum/checker/watch"
	"simulacrum/db/server"
	_ "simulacrum/db/storage"
	_ "simulacrum/db/storage/crypt"
	_ "simulacrum/db/version"
	_ "simulacrum/examples/property"
	_ "simulacrum/internal/host/soak" // as in all tests that import rapid
	"simulacrum/nemesis"
	"simulacrum/scenarios"
	_ "simulacrum/sim/disk"
	_ "simulacrum/sim/disk/crashtest"
	"simulacrum/sim/env"
	_ "simulacrum/sim/network"
	_ "simulacrum/sim/space"
	"simulacrum/simtest"
	_ "simulacrum/simtest/cli/output"
	"simulacrum/simtest/crash"
	"simulacrum/simtest/dbtest"
	_ "simulacrum/simtest/experiment"
	"simulacrum/simtest/fault"
	"simulacrum/simtest/live"
	"simulacrum/simtest/program"
	_ "simulacrum/simtest/recheck"
	"simulacrum/simtest/run"
	_ "simulacrum/simtest/view"
)

// is compiles only if its argument can be assigned to T.
func is[T any](T) {}

// simtest
func _() {
	is[func(env.Task, string, []byte, time.Duration) ([]byte, error)](new(simtest.Calls).Call)
	is[func(*testing.T, *simtest.System)](simtest.Check)
	is[func(string, ...history.Action) *history.Op](new(simtest.Client).Begin)
	is[func(string, env.Handler) env.Conn](new(simtest.Client).Dial)
	is[func() bool](new(simtest.Client).Done)
	is[env.Env](new(simtest.Client).Env)
	is[func(*history.Op, error)](new(simtest.Client).Failed)
	is[func(string, func(env.Task)) env.Task](new(simtest.Client).Go)
	is[func() []string](new(simtest.Client).Members)
	is[func() string](new(simtest.Client).Name)
	is[[]string](new(simtest.Client).Nodes)
	is[func(*history.Op)](new(simtest.Client).OK)
	is[func(string) *rand.Rand](new(simtest.Client).Rand)
	is[func(*history.Op, error)](new(simtest.Client).Unknown)
	is[error](simtest.ErrRefused)
	is[func(...*simtest.System)](simtest.Main)
	is[func(env.Env, func(t env.Task, from string, request []byte) ([]byte, error)) *simtest.Calls](simtest.NewCalls)
	is[string](new(simtest.Operation).Name)
	is[[]simtest.Operation](new(simtest.Operator).Operations)
	is[func(env.Task, *simtest.Client) error](new(simtest.Operator).Run)
	is[func(vfs.FS, string) ([]byte, error)](simtest.ReadFile)
	is[string](new(simtest.Region).Name)
	is[int](new(simtest.Region).Spares)
	is[func(*testing.T, *simtest.System, string)](simtest.Replay)
	is[func(*testing.T, *simtest.System, uint64, uint64)](simtest.Run)
	is[func(*history.History) []checker.Verdict](new(simtest.System).Check)
	is[bool](new(simtest.System).CheckOnce)
	is[func(env.Task, *simtest.Client) error](new(simtest.System).Client)
	is[[]string](new(simtest.System).Damage)
	is[string](new(simtest.System).Doc)
	is[func(*rapid.T, fault.Layout) []fault.Fault](new(simtest.System).DrawFaults)
	is[time.Duration](new(simtest.System).Failover)
	is[[]nemesis.Family](new(simtest.System).Faults)
	is[string](new(simtest.System).File)
	is[[]*env.Knob](new(simtest.System).Knobs)
	is[string](new(simtest.System).Name)
	is[func(env.Task, env.Env) error](new(simtest.System).Node)
	is[*simtest.Operator](new(simtest.System).Operator)
	is[func(env.Task, *simtest.Client, string) error](new(simtest.System).Probe)
	is[[]env.Probe](new(simtest.System).Probes)
	is[time.Duration](new(simtest.System).Recovery)
	is[time.Duration](new(simtest.System).Timeout)
	is[func(run.Request) (*run.Result, error)](new(simtest.Systems).Run)
	is[func(vfs.FS, string, []byte) error](simtest.WriteFile)
}

// sim/env
func _() {
	is[func(env.Process, env.Probe) bool](env.Buggify)
	_ = env.BuggifyPrefix
	is[func()](env.Conn(nil).Close)
	is[func(string, env.Handler) env.Conn](env.Env(nil).Dial)
	is[func() vfs.FS](env.Env(nil).FS)
	is[func(error)](env.Env(nil).Fatal)
	is[func(string, func(env.Task)) env.Task](env.Env(nil).Go)
	is[func(string, ...any)](env.Env(nil).Log)
	is[func() time.Duration](env.Env(nil).Mono)
	is[func() string](env.Env(nil).Name)
	is[func(env.Probe)](env.Env(nil).Probe)
	is[func(string) *rand.Rand](env.Env(nil).Rand)
	is[func() int64](env.Env(nil).Wall)
	is[error](env.ErrTimeout)
	is[func(env.Process, env.Probe) bool](env.Intercepts)
	is[func(env.Process, env.Probe, func())](env.Postpone)
	is[env.Probe]("a name")
	is[func(int, error)](new(env.Promise[int]).Resolve)
	is[func() (int, error)](new(env.Promise[int]).Value)
	is[func(env.Task, string, time.Duration) (int, error)](new(env.Promise[int]).Wait)
	is[func(env.Task, string, time.Duration) (int, error)](new(env.Queue[int]).Pop)
	is[func(int)](new(env.Queue[int]).Push)
	_ = env.RolePrefix
	is[func(env.Task, string, time.Duration) error](new(env.Semaphore).Acquire)
	is[int](new(env.Semaphore).Free)
	is[func()](new(env.Semaphore).Release)
	is[func(env.Process, int64) int64](env.SetRange)
	is[func() bool](env.Task(nil).Done)
	is[func() error](env.Task(nil).Err)
	is[func(string, time.Duration) error](env.Task(nil).Park)
	is[func(time.Duration) error](env.Task(nil).Sleep)
	is[func()](env.Task(nil).Wake)
}

// checker/history
func _() {
	is[history.Value](new(history.Action).Arg)
	is[history.Value](new(history.Action).Expect)
	is[history.F](new(history.Action).F)
	is[string](new(history.Action).Key)
	is[history.Value](new(history.Action).Result)
	is[history.F](history.Append)
	is[history.F](history.CAS)
	_ = history.ConditionFailed
	is[func(int64) history.Value](history.Int)
	is[func() history.Value](history.NoKey)
	is[[]history.Action](new(history.Op).Actions)
	is[history.F](history.Read)
	is[func() (int64, bool)](new(history.Value).Int)
	is[history.F](history.Write)
}

// simtest/dbtest
func _() {
	is[func(*testing.T, dbtest.Config, func(t *rapid.T, c *dbtest.Cluster))](dbtest.Check)
	is[func(rapid.TB, ...func())](new(dbtest.Cluster).Concurrently)
	is[func(string) *sql.DB](new(dbtest.Cluster).DB)
	is[func(context.Context, string, string) (net.Conn, error)](new(dbtest.Cluster).Dial)
	is[func(...fault.Kind) *rapid.Generator[fault.Fault]](new(dbtest.Cluster).Faults)
	is[func()](new(dbtest.Cluster).Heal)
	is[func(fault.Fault)](new(dbtest.Cluster).Inject)
	is[func() fault.Layout](new(dbtest.Cluster).Layout)
	is[func(string) *pgxpool.Pool](new(dbtest.Cluster).Pool)
	is[func() *dbtest.Requests](new(dbtest.Cluster).Requests)
	is[func(string) string](new(dbtest.Cluster).URL)
	is[[]string](new(dbtest.Config).AcceptRaces)
	is[[]string](new(dbtest.Config).Always)
	is[string](new(dbtest.Config).Dialect)
	is[*rapid.Generator[map[string]int64]](new(dbtest.Config).DrawKnobs)
	is[*rapid.Generator[dbtest.Topology]](new(dbtest.Config).DrawTopology)
	is[string](new(dbtest.Config).Isolation)
	is[map[string]int64](new(dbtest.Config).Knobs)
	is[func(*sql.DB) error](new(dbtest.Config).Setup)
	is[func(*dbtest.Cluster) error](new(dbtest.Config).SetupCluster)
	is[time.Duration](new(dbtest.Config).TimeLimit)
	is[func(...string) *rapid.Generator[map[string]int64]](dbtest.Knobs)
	is[func(*dbtest.Requests) string](new(dbtest.Requests).Difference)
	is[func(*testing.T, dbtest.Config, func(t *testing.T, c *dbtest.Cluster))](dbtest.Run)
	is[func() *rapid.Generator[dbtest.Topology]](dbtest.Topologies)
}

// simtest/fault
func _() {
	_ = fault.AfterCommit
	is[fault.Kind](fault.AmbiguousCommit)
	is[func(fault.Layout, ...fault.Kind) *rapid.Generator[fault.Fault]](fault.Any)
	_ = fault.AtStatement
	_ = fault.BeforeCommit
	_ = fault.BeforeResponse
	_ = fault.BetweenRows
	is[fault.Kind](fault.ClockOffset)
	is[fault.Kind](fault.Crash)
	is[fault.Kind](fault.Delay)
	is[fault.Kind](fault.DropIdle)
	is[fault.Point](new(fault.Fault).At)
	is[time.Duration](new(fault.Fault).For)
	is[fault.Kind](new(fault.Fault).Kind)
	is[string](new(fault.Fault).Matching)
	is[int](new(fault.Fault).Nth)
	is[string](new(fault.Fault).Of)
	is[bool](new(fault.Fault).Queued)
	is[fault.Target](new(fault.Fault).Target)
	is[fault.Kind](fault.LostCommitRequest)
	is[fault.Kind](fault.LostCommitResponse)
	is[fault.Kind](fault.LostResponse)
	is[func(string) fault.Target](fault.Node)
	is[fault.Kind](fault.Partition)
	is[fault.Kind](fault.Pause)
	is[fault.Kind](fault.PowerLoss)
	is[func(string) fault.Target](fault.Region)
	is[fault.Kind](fault.SerializationFailure)
}

// simtest/crash
func _() {
	is[func(testing.TB, crash.Options, func(p *crash.Process) error, func(p *crash.Process) error)](crash.Check)
	is[func(testing.TB, crash.Options, crash.File)](crash.CheckFile)
	is[func(testing.TB, crash.Options, func(dir string) (crash.KV, error))](crash.CheckKV)
	is[func(testing.TB, crash.Options, func(dir string) (crash.Log, error))](crash.CheckLog)
	is[func(testing.TB, crash.Options, func(dir string) (crash.Queue, error))](crash.CheckQueue)
	is[crash.FileSystem](crash.Ext4)
	is[bool](new(crash.File).MayRevert)
	is[func(string) ([]byte, error)](new(crash.File).Read)
	is[func(string, []byte) error](new(crash.File).Write)
	is[func() error](new(crash.KV).Close)
	is[func([]byte) ([]byte, error)](new(crash.KV).Get)
	is[error](new(crash.KV).NotFound)
	is[func([]byte, []byte) error](new(crash.KV).Put)
	is[crash.Crash](crash.Kill)
	is[func([]byte) error](new(crash.Log).Append)
	is[func() error](new(crash.Log).Close)
	is[func() ([][]byte, error)](new(crash.Log).ReadAll)
	is[crash.ErrorMode](crash.NoErrors)
	is[crash.ErrorMode](new(crash.Options).Errors)
	is[crash.FileSystem](new(crash.Options).FileSystem)
	is[int](new(crash.Options).MaxValueSize)
	is[int](new(crash.Options).Operations)
	is[int](new(crash.Options).Schedules)
	is[func(string) error](new(crash.Options).Setup)
	is[int](new(crash.Options).States)
	is[crash.Crash](new(crash.Options).Survives)
	is[crash.Crash](crash.PowerLoss)
	is[func(string)](new(crash.Process).Ack)
	is[func() []string](new(crash.Process).Acked)
	is[func() error](new(crash.Queue).Close)
	is[func() ([]byte, error)](new(crash.Queue).Pop)
	is[func([]byte) error](new(crash.Queue).Push)
	is[bool](new(crash.Queue).Redelivers)
	is[crash.ErrorMode](crash.RebootAfterError)
	is[crash.ErrorMode](crash.RestartAfterError)
}

// simtest/program
func _() {
	_ = new(program.Conns).Dial
	is[func(string) (*simtest.System, error)](program.Load)
	is[func(env.Task, env.Env, time.Duration) *program.Conns](program.NewConns)
}

// simtest/live
func _() {
	is[[]string](new(live.Config).Always)
	is[string](new(live.Config).Dialect)
	is[bool](new(live.Config).HostClock)
	is[string](new(live.Config).Isolation)
	is[live.Pace](new(live.Config).Pace)
	is[*scenarios.Races](new(live.Config).Races)
	is[func(*live.Session) error](new(live.Config).Setup)
	is[func(*testing.T, live.Config, func(t *testing.T, s *live.Session))](live.EachCommit)
	is[func(*testing.T, live.Config, func(t *testing.T, s *live.Session))](live.EachRace)
	is[live.Pace](live.Fast)
	is[func(testing.TB, live.Config) *live.Session](live.ForTest)
	is[func() <-chan struct{}](new(live.Session).Done)
	is[func(string) error](new(live.Session).Fault)
	is[func()](new(live.Session).Heal)
	_ = new(live.Session).Inject
	is[func(int) (string, error)](new(live.Session).Serve)
	is[func(string) string](new(live.Session).URL)
}

// simtest/run
func _() {
	_ = run.ExitSafety
	is[io.Writer](new(run.Request).Log)
	is[string](new(run.Request).Out)
	is[string](new(run.Request).Scenario)
	is[uint64](new(run.Request).Seed)
	is[int](new(run.Result).Exit)
	is[string](new(run.Result).Replay)
}

// scenarios
func _() {
	is[func(string) (*scenarios.Scenario, error)](scenarios.Load)
	_ = new(scenarios.Options).Until
	is[[]string](new(scenarios.Races).Accept)
	is[func(*scenarios.Resolved, scenarios.Options) (*scenarios.Result, error)](scenarios.Run)
	is[func(uint64, []*env.Knob, []env.Probe) (*scenarios.Resolved, error)](new(scenarios.Scenario).Resolve)
}

// db/server
func _() {
	is[func() []*env.Knob](server.Knobs)
	is[func() []env.Probe](server.Probes)
}
