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

// InitialBuilder builds the InitialData of a cluster's ranges, in the order of their keys.
type InitialBuilder struct{ images *storage.ImageBuilder }

// NewInitialBuilder returns a builder of tables in the given format.
func NewInitialBuilder(f storage.TableFormat) InitialBuilder {
	return InitialBuilder{storage.NewImageBuilder(f, storage.Options{Prefix: mvcc.Prefix})}
}

// Range returns the data of the next range, which has the given keys in ascending order.
func (b InitialBuilder) Range(rows iter.Seq2[keys.Key, []byte]) (InitialData, error) {
	w := mvcc.Writer{Batch: new(storage.Batch)}
	for k, v := range rows {
		w.Batch.Reset()
		w.PutNew(k, bootstrapTime, v)
		if err := b.images.Add(w.Batch); err != nil {
			return InitialData{}, err
		}
	}
	tables, err := b.images.Cut()
	return InitialData{tables, w.Stats}, err
}

// ImportInitial imports the tables of the ranges that have a replica on the store. It
// precedes the commit of BootstrapWith.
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
