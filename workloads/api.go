package workloads

import (
	"simulacrum/checker/history"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/kv"
	"simulacrum/workloads/sql"
)

// A workload and its parameters. Package driver defines and documents the types in this file,
// so that the registry can import the workloads that use them.
type (
	Workload = driver.Workload
	Client   = driver.Client
	Context  = driver.Context
	Final    = driver.Final
	Params   = driver.Params
	Mix      = driver.Mix
	Txn      = driver.Txn
)

// The interfaces that a system under test implements, and their arguments and results.
type (
	KV             = driver.KV
	Kind           = driver.Kind
	Lock           = driver.Lock
	Op             = driver.Op
	OpResult       = driver.OpResult
	Options        = driver.Options
	Result         = driver.Result
	Row            = driver.Row
	Timestamp      = driver.Timestamp
	ConditionError = driver.ConditionError
	Txns           = driver.Txns
	Tx             = driver.Tx
	TxnOptions     = driver.TxnOptions
	TxnResult      = driver.TxnResult
	Priority       = driver.Priority
	Savepoint      = driver.Savepoint
	SQL            = driver.SQL
	SQLTx          = driver.SQLTx
	SQLResult      = driver.SQLResult
	SQLError       = driver.SQLError
	Decimal        = driver.Decimal
)

// The kinds of operations.
const (
	Get         = driver.Get
	Put         = driver.Put
	CPut        = driver.CPut
	Delete      = driver.Delete
	Increment   = driver.Increment
	Scan        = driver.Scan
	ReverseScan = driver.ReverseScan
	InitPut     = driver.InitPut
	DeleteRange = driver.DeleteRange
)

// The lock strengths.
const (
	NoLock        = driver.NoLock
	SharedLock    = driver.SharedLock
	ExclusiveLock = driver.ExclusiveLock
)

// The transaction priorities.
const (
	NormalPriority = driver.NormalPriority
	LowPriority    = driver.LowPriority
	HighPriority   = driver.HighPriority
)

// Domicile is the prefix of the marker that names the home region of a row.
const Domicile = sql.Domicile

var (
	// ErrFailed means that the batch had no effect and never will.
	ErrFailed = driver.ErrFailed
	// ErrAmbiguous means that the batch may have taken effect, or still may.
	ErrAmbiguous = driver.ErrAmbiguous
)

// Defaults returns parameters with which clients of all regions contend on a few keys.
func Defaults() Params { return driver.Defaults() }

// Part returns the slot of a key: the range that held it initially.
func Part(key string) string { return driver.Part(key) }

// EncodeInt returns the stored form of a register value or a set element.
func EncodeInt(n int64) []byte { return driver.EncodeInt(n) }

// EncodeList returns the stored form of a list that is kept in one value.
func EncodeList(list []int64) []byte { return driver.EncodeList(list) }

// Decode parses a stored value. A nil value is the absent value.
func Decode(value []byte) (history.Value, error) { return driver.Decode(value) }

// Plain rewrites the bank's balances in a text without the bits that identify their versions.
func Plain(text string) string { return kv.Plain(text) }
