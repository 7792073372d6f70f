package schema

import (
	"fmt"
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/types"
	"simulacrum/db/version"
	"simulacrum/internal/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "schema", func(s *formats.Suite) {
		s.ExportedOnly = true
		formats.Check(s, "type", func(t *types.Type, _ []byte) []byte {
			if s.Version < version.V2 {
				return formats.Must(encode(t))
			}
			return formats.Must(encodeRecord(t))
		}, decodeSample[types.Type])
		formats.Adjust(s, func(t *types.Type) { *t = types.Type{Family: types.IntFamily, OID: t.OID} }) // keeps samples small
		checkRecord[object](s, "descriptor", descriptorTable)
		checkRecord[catalog.Role](s, "role", roleTable)
		checkRecord[catalog.Statistics](s, "statistics", statisticsTable)
		checkRecord[ClusterSetting](s, "setting", settingTable)
		checkRecord[Job](s, "job", jobTable)
		formats.JSON[beat](s, "job heartbeat")
		formats.JSON[changes](s, "changes")
		formats.Check(s, "name", func(id *catalog.ID, _ []byte) []byte { return idText(*id) }, formats.Unmarshal[catalog.ID])
		formats.Check(s, "counter", func(n *int64, _ []byte) []byte { return Counter(*n) }, number)
		s.Pin("migrations", migrationJob, VersionSetting, versionType, fmt.Sprint(MigrationID(version.V2)))
		for sample, key := range map[string]keys.Key{
			"version": versionKey, "ID": idKey, "turn": turnKey, "changes": changesKey(301), "name": name{301, 302, "t"}.key(),
			"sequence": SequenceKey(301), "job": jobKey(301), "job heartbeat": beatKey(301),
			"routine": routineKey(&catalog.Routine{Header: catalog.Header{ID: 301, Name: "f"}, Database: 302, Schema: 303}).key(),
		} {
			s.Bytes("key "+sample, key)
		}
	})
}

// checkRecord checks the form that an Editor stores while the suite's version is active.
func checkRecord[T any](s *formats.Suite, name string, table catalog.ID) {
	e := &Editor{Catalog: &Catalog{snap: &snapshot{}, cache: &Cache{gate: &version.Gate{}}}}
	e.cache.gate.Advance(s.Version)
	formats.Check(s, name, func(v *T, _ []byte) []byte {
		put := &kv.PutRequest{Key: systemKey(table, "key"), Value: formats.Must(encodeRecord(v))}
		return formats.Must(e.inStoredForm([]kv.Request{put}))[0].(*kv.PutRequest).Value
	}, decodeSample[T])
}

func decodeSample[T any](b []byte) (*T, error) {
	v := new(T)
	return v, decodeRecord(b, v)
}
