package schema

import (
	"strings"
	"testing"

	"simulacrum/db/version"
)

func TestVersionThatVersion1StoredIsIgnored(t *testing.T) {
	gate := new(version.Gate)
	gate.Advance(version.V1)
	c := Catalog{cache: &Cache{gate: gate}, snap: newSnapshot()}
	c.snap.settings[VersionSetting] = &ClusterSetting{Name: VersionSetting, Value: "2", Type: "s"}
	if c.ClusterVersion() != version.V1 || c.writesCompact() {
		t.Errorf("the version is %s", c.ClusterVersion())
	}
}

func TestConversionRefusesToDropAField(t *testing.T) {
	_, err := convertRecord(systemKey(roleTable, "a"), []byte(`{"Name":"a","Renamed":true}`), true)
	if err == nil || !strings.Contains(err.Error(), "Renamed") {
		t.Errorf("got %v", err)
	}
}
