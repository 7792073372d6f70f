package schema

import (
	"fmt"
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/types"
	"simulacrum/db/version"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "schema", func(s *formats.Suite) {
		s.ExportedOnly = true
		formats.Check(s, "type", func(t *types.Type, _ []byte) []byte {
			if s.Version < version.V2 {
				return formats.Must(records.Encode(t))
			}
			return formats.Must(records.EncodeRecord(t))
		}, decodeSample[types.Type])
		formats.Adjust(s, func(t *types.Type) { *t = types.Type{Family: types.IntFamily, OID: t.OID} }) // keeps samples small
		checkRecord[records.Object](s, "descriptor", records.DescriptorTable)
		checkRecord[catalog.Role](s, "role", records.RoleTable)
		checkRecord[catalog.Statistics](s, "statistics", records.StatisticsTable)
		checkRecord[ClusterSetting](s, "setting", records.SettingTable)
		checkRecord[Job](s, "job", records.JobTable)
		formats.JSON[records.Heartbeat](s, "job heartbeat")
		formats.JSON[records.Changes](s, "changes")
		formats.Check(s, "name", func(id *catalog.ID, _ []byte) []byte { return records.IDText(*id) }, formats.Unmarshal[catalog.ID])
		formats.Check(s, "counter", func(n *int64, _ []byte) []byte { return Counter(*n) }, records.DecodeCounter)
		s.Pin("migrations", records.MigrationJob, VersionSetting, versionType, fmt.Sprint(MigrationID(version.V2)))
		for sample, key := range map[string]keys.Key{
			"version": records.VersionKey, "ID": records.IDKey, "turn": records.TurnKey, "changes": records.ChangesKey(301), "name": records.Name{Database: 301, Schema: 302, Name: "t"}.Key(),
			"sequence": SequenceKey(301), "job": records.JobKey(301), "job heartbeat": records.BeatKey(301),
			"routine": records.RoutineKey(&catalog.Routine{Header: catalog.Header{ID: 301, Name: "f"}, Database: 302, Schema: 303}).Key(),
		} {
			s.Bytes("key "+sample, key)
		}
	})
}

// checkRecord checks the form that an Editor stores while the suite's version is active.
func checkRecord[T any](s *formats.Suite, name string, table catalog.ID) {
	e := &Editor{Catalog: &Catalog{view: lookup.Catalog{Snapshot: &records.Snapshot{}}, cache: &Cache{gate: &version.Gate{}}}}
	e.cache.gate.Advance(s.Version)
	formats.Check(s, name, func(v *T, _ []byte) []byte {
		put := &kv.PutRequest{Key: records.SystemKey(table, "key"), Value: formats.Must(records.EncodeRecord(v))}
		return formats.Must(e.inStoredForm([]kv.Request{put}))[0].(*kv.PutRequest).Value
	}, decodeSample[T])
}

func decodeSample[T any](b []byte) (*T, error) {
	v := new(T)
	return v, records.DecodeRecord(b, v)
}
