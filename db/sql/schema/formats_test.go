package schema

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/types"
	"simulacrum/internal/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "schema", func(s *formats.Suite) {
		s.ExportedOnly = true
		checkRecord[types.Type](s, "type")
		formats.Adjust(s, func(t *types.Type) { *t = types.Type{Family: types.IntFamily, OID: t.OID} }) // keeps samples small
		checkRecord[object](s, "descriptor")
		checkRecord[catalog.Role](s, "role")
		checkRecord[catalog.Statistics](s, "statistics")
		checkRecord[ClusterSetting](s, "setting")
		checkRecord[Job](s, "job")
		formats.JSON[beat](s, "job heartbeat")
		formats.JSON[changes](s, "changes")
		formats.Check(s, "name", func(id *catalog.ID, _ []byte) []byte { return idText(*id) }, formats.Unmarshal[catalog.ID])
		formats.Check(s, "counter", func(n *int64, _ []byte) []byte { return Counter(*n) }, number)
		for sample, key := range map[string]keys.Key{
			"version": versionKey, "ID": idKey, "turn": turnKey, "changes": changesKey(301), "name": name{301, 302, "t"}.key(),
			"sequence": SequenceKey(301), "job": jobKey(301), "job heartbeat": beatKey(301),
			"routine": routineKey(&catalog.Routine{Header: catalog.Header{ID: 301, Name: "f"}, Database: 302, Schema: 303}).key(),
		} {
			s.Bytes("key "+sample, key)
		}
	})
}

func checkRecord[T any](s *formats.Suite, name string) {
	formats.Check(s, name, func(v *T, _ []byte) []byte { return formats.Must(encode(v)) }, formats.Unmarshal[T])
}
