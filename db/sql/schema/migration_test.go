package schema

import (
	"strings"
	"testing"

	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/version"
)

func TestVersionThatVersion1StoredIsIgnored(t *testing.T) {
	gate := new(version.Gate)
	gate.Advance(version.V1)
	c := Catalog{cache: &Cache{gate: gate}, view: lookup.Catalog{Snapshot: records.NewSnapshot()}}
	c.view.Snapshot.Settings[VersionSetting] = &ClusterSetting{Name: VersionSetting, Value: "2", Type: "s"}
	if c.ClusterVersion() != version.V1 || writesCompact(&c) {
		t.Errorf("the version is %s", c.ClusterVersion())
	}
}

func TestConversionRefusesToDropAField(t *testing.T) {
	_, err := records.ConvertRecord(records.SystemKey(records.RoleTable, "a"), []byte(`{"Name":"a","Renamed":true}`), true)
	if err == nil || !strings.Contains(err.Error(), "Renamed") {
		t.Errorf("got %v", err)
	}
}
