package store

import (
	"iter"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// InitialData is what a range holds when its cluster is created. It is immutable, and all replicas
// share it.
type InitialData struct {
	Tables []*storage.Image
	Stats  mvcc.Stats
}

// InitialTimestamp returns the timestamp of all versions in InitialData.
func InitialTimestamp() hlc.Timestamp { return bootstrapTime }

// All iterates over the keys and values in ascending order. They stay valid and must not be changed.
func (d InitialData) All() iter.Seq2[keys.Key, []byte] {
	return func(yield func(keys.Key, []byte) bool) {
		for _, table := range d.Tables {
			for key, value := range table.All() {
				k, v, _, err := mvcc.DecodeVersion(key, value)
				if err != nil {
					panic("store: initial data was modified: " + err.Error())
				}
				if !yield(k, v.Bytes) {
					return
				}
			}
		}
	}
}

// InitialBuilder builds the InitialData of a cluster's ranges, in the order of their keys.
type InitialBuilder struct {
	images *storage.ImageBuilder
	w      mvcc.Writer
}

// NewInitialBuilder returns a builder of tables in the given format.
func NewInitialBuilder(f storage.TableFormat) *InitialBuilder {
	return &InitialBuilder{storage.NewImageBuilder(f, storage.Options{Prefix: mvcc.Prefix}), mvcc.Writer{Batch: new(storage.Batch)}}
}

// Add appends a key to the current range. It fails unless the key is above all earlier ones.
func (b *InitialBuilder) Add(k keys.Key, value []byte) error {
	b.w.Batch.Reset()
	b.w.PutNew(k, bootstrapTime, value)
	return b.images.Add(b.w.Batch)
}

// Size returns the size of the current range, as the split queue counts it.
func (b *InitialBuilder) Size() int64 { return b.w.Stats.Total() }

// Cut returns the data of the current range, and begins the next one.
func (b *InitialBuilder) Cut() (InitialData, error) {
	tables, err := b.images.Cut()
	d := InitialData{tables, b.w.Stats}
	b.w.Stats = mvcc.Stats{}
	return d, err
}

// ImportInitial imports the tables of the ranges that have a replica on the store. It
// precedes the commit of Bootstrap.
func ImportInitial(t env.Task, e *storage.Engine, store kv.StoreID, descs []*kv.RangeDescriptor, initial map[kv.RangeID]InitialData) error {
	var tables []*storage.Image
	for _, d := range descs {
		if _, ok := d.Replica(store); ok {
			tables = append(tables, initial[d.RangeID].Tables...)
		}
	}
	if len(tables) == 0 {
		return nil
	}
	return e.Import(t, tables)
}
