package schema

import (
	"fmt"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/steps"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/version"
)

// VersionSetting is the name of the cluster setting that holds the cluster version.
const VersionSetting = "version"

// versionType marks a value of VersionSetting that a migration has stored. Version 1 accepts the
// setting without effect, and stores any text with the type "s".
const versionType = "v"

// UseGate makes the cache follow a node's version. Without it the newest version is active.
func (c *Cache) UseGate(g *version.Gate) { c.gate = g }

// migratedVersion returns the version that the last migration has stored, or 0. It is a fence while
// the migration runs.
func migratedVersion(s *records.Snapshot) version.Version {
	setting := s.Settings[VersionSetting]
	if setting == nil || setting.Type != versionType {
		return 0
	}
	v, _ := version.Parse(setting.Value) // setVersion has written it
	return v
}

// ClusterVersion returns the value of VersionSetting.
func (c *Catalog) ClusterVersion() version.Version {
	if v := migratedVersion(c.view.Snapshot); v != 0 {
		return v
	}
	return c.cache.gate.Active()
}

// writesCompact reports whether records are stored in the compact form. The first transaction of the
// migration turns it on. That conflicts with all concurrent changes of the catalog, so none of them
// can commit JSON behind the migration's scan, as it could if it relied on its node's gate.
func writesCompact(c *Catalog) bool {
	return migratedVersion(c.view.Snapshot) >= version.V2.Fence() || c.cache.gate.IsActive(version.V2)
}

// MigrationID returns the ID of the job that migrates to a release. Other jobs have much higher IDs.
func MigrationID(v version.Version) int64 { return int64(v.Release()) }

func setVersion(e *Editor, v version.Version) error {
	return e.SetClusterSetting(&ClusterSetting{Name: VersionSetting, Value: v.String(), Type: versionType, At: records.Now(e.tx)})
}

// BeginMigration creates the job that migrates to v, unless one is unfinished or has succeeded. The
// fence of v must be active on all nodes.
func (e *Editor) BeginMigration(v version.Version, holder string) error {
	j, err := ReadJob(e.t, e.tx, MigrationID(v))
	if err != nil || j != nil && j.Status != JobFailed && j.Status != JobCanceled {
		return err
	}
	j = &Job{ID: MigrationID(v), Kind: records.MigrationJob, Text: fmt.Sprintf("SET CLUSTER SETTING version = '%s'", v), User: Root, Status: JobRunning, Created: records.Now(e.tx)}
	writes, err := records.HoldJob(j, e.tx.ReadTimestamp().Add(records.BeatsLast), holder)
	if err != nil {
		return err
	}
	e.values = append(e.values, writes...)
	return setVersion(e, v.Fence())
}

// migrate runs the next step of a migration. The last step sets Job.Filled. Steps may be repeated,
// and run beside clients. A canceled migration undoes nothing, since readers accept both forms.
func migrate(e *Editor, j *Job) error {
	switch {
	case j.Back:
		steps.End(e.statement(), j)
	case j.Filled:
	case j.MigratesTo() == version.V2:
		return compactSome(e, j)
	default:
		return sqlstate.New(sqlstate.Internal, "this build has no migration to version %s", j.MigratesTo())
	}
	return nil
}

// EndMigration ends a migration whose version is active on all nodes, and stores that version.
func (e *Editor) EndMigration(id int64, holder string) error {
	j, err := e.Continue(id, holder)
	if err != nil || j.Status.Ended() || !j.Filled { // it was canceled, and perhaps started again
		return err
	}
	steps.End(e.statement(), j)
	return setVersion(e, j.MigratesTo())
}

// compactSome rewrites the next batch of records in the compact form.
func compactSome(e *Editor, j *Job) error {
	span, ok := recordsFrom(j.Resume)
	j.Filled = !ok
	if j.Filled {
		return nil
	}
	// Conflicts with running jobs and schema changes make the batch smaller.
	limit := max(1, e.cache.sizes.CatalogBatch()>>min(2*e.Attempts, 30))
	rows, err := e.tx.Scan(e.t, span.Key, span.EndKey, int64(limit))
	if err != nil {
		return err
	}
	j.Resume = span.EndKey
	if len(rows) == limit {
		j.Resume = rows[limit-1].Key.Next()
	}
	for _, row := range rows {
		if IsCompact(row.Value) {
			continue
		}
		value, err := records.ConvertRecord(row.Key, row.Value, true)
		if err != nil {
			return sqlstate.New(sqlstate.Internal, "cannot migrate %s: %v", row.Key, err)
		}
		e.values = append(e.values, &kv.PutRequest{Key: row.Key, Value: value})
		j.Rows++
	}
	return nil
}

// recordsFrom returns the rest of the first span of records that ends after a key.
func recordsFrom(k keys.Key) (keys.Span, bool) {
	for _, span := range RecordSpans() {
		if k.Less(span.EndKey) {
			if span.Key.Less(k) {
				span.Key = k
			}
			return span, true
		}
	}
	return keys.Span{}, false
}
