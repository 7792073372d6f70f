package schema

import (
	"fmt"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/version"
)

// migrationJob is the kind of the jobs that finalize a cluster version.
const migrationJob = "MIGRATION"

// VersionSetting is the name of the cluster setting that holds the cluster version.
const VersionSetting = "version"

// versionType marks a value of VersionSetting that a migration has stored. Version 1 accepts the
// setting without effect, and stores any text with the type "s".
const versionType = "v"

// UseGate makes the cache follow a node's version. Without it the newest version is active.
func (c *Cache) UseGate(g *version.Gate) { c.gate = g }

// migratedVersion returns the version that the last migration has stored, or 0. It is a fence while
// the migration runs.
func (s *snapshot) migratedVersion() version.Version {
	setting := s.settings[VersionSetting]
	if setting == nil || setting.Type != versionType {
		return 0
	}
	v, _ := version.Parse(setting.Value) // setVersion has written it
	return v
}

// ClusterVersion returns the value of VersionSetting.
func (c *Catalog) ClusterVersion() version.Version {
	if v := c.snap.migratedVersion(); v != 0 {
		return v
	}
	return c.cache.gate.Active()
}

// writesCompact reports whether records are stored in the compact form. The first transaction of the
// migration turns it on. That conflicts with all concurrent changes of the catalog, so none of them
// can commit JSON behind the migration's scan, as it could if it relied on its node's gate.
func (c *Catalog) writesCompact() bool {
	return c.snap.migratedVersion() >= version.V2.Fence() || c.cache.gate.IsActive(version.V2)
}

// MigrationID returns the ID of the job that migrates to a release. Other jobs have much higher IDs.
func MigrationID(v version.Version) int64 { return int64(v.Release()) }

// MigratesTo returns the release that the job finalizes, or 0 if it is not a migration.
func (j *Job) MigratesTo() version.Version {
	if j.Kind != migrationJob {
		return 0
	}
	return version.OfRelease(int(j.ID))
}

func (e *Editor) setVersion(v version.Version) error {
	return e.SetClusterSetting(&ClusterSetting{Name: VersionSetting, Value: v.String(), Type: versionType, At: e.now()})
}

// BeginMigration creates the job that migrates to v, unless one is unfinished or has succeeded. The
// fence of v must be active on all nodes.
func (e *Editor) BeginMigration(v version.Version, holder string) error {
	j, err := ReadJob(e.t, e.tx, MigrationID(v))
	if err != nil || j != nil && j.Status != JobFailed && j.Status != JobCanceled {
		return err
	}
	j = &Job{ID: MigrationID(v), Kind: migrationJob, Text: fmt.Sprintf("SET CLUSTER SETTING version = '%s'", v), User: Root, Status: JobRunning, Created: e.now()}
	writes, err := j.begin(e.tx.ReadTimestamp().Add(beatsLast), holder)
	if err != nil {
		return err
	}
	e.values = append(e.values, writes...)
	return e.setVersion(v.Fence())
}

// migrate runs the next step of a migration. The last step sets Job.Filled. Steps may be repeated,
// and run beside clients. A canceled migration undoes nothing, since readers accept both forms.
func (e *Editor) migrate(j *Job) error {
	switch {
	case j.Back:
		e.end(j)
	case j.Filled:
	case j.MigratesTo() == version.V2:
		return e.compactSome(j)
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
	e.end(j)
	return e.setVersion(j.MigratesTo())
}

// compactSome rewrites the next batch of records in the compact form.
func (e *Editor) compactSome(j *Job) error {
	span, ok := recordsFrom(j.Resume)
	if j.Filled = !ok; j.Filled {
		return nil
	}
	// Conflicts with running jobs and schema changes make the batch smaller.
	limit := max(1, e.cache.sizes.catalogBatch()>>min(2*e.Attempts, 30))
	rows, err := e.tx.Scan(e.t, span.Key, span.EndKey, int64(limit))
	if err != nil {
		return err
	}
	if j.Resume = span.EndKey; len(rows) == limit {
		j.Resume = rows[limit-1].Key.Next()
	}
	for _, row := range rows {
		if IsCompact(row.Value) {
			continue
		}
		value, err := convertRecord(row.Key, row.Value, true)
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
