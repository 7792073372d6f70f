package schema

import (
	"maps"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
)

// ClusterSetting is a setting of the cluster that was given a value.
type ClusterSetting struct {
	Name  string
	Value string // as SHOW CLUSTER SETTING prints it
	Type  string // "b", "i", "f", "d" (a time), "z" (a size), "s" or versionType
	At    int64  // when it was set: microseconds since 1970
}

// ClusterSetting returns a setting's value; ok is false if it has its default.
func (c *Catalog) ClusterSetting(name string) (value string, ok bool) {
	s := c.snap.settings[name]
	if s == nil {
		return "", false
	}
	return s.Value, true
}

// ClusterSettings are the settings that do not have their defaults, by name.
func (c *Catalog) ClusterSettings() []*ClusterSetting {
	var all []*ClusterSetting
	for _, n := range slices.Sorted(maps.Keys(c.snap.settings)) {
		all = append(all, c.snap.settings[n])
	}
	return all
}

// SetClusterSetting changes a setting for all nodes.
func (e *Editor) SetClusterSetting(s *ClusterSetting) error {
	b, err := encodeRecord(s)
	if err != nil {
		return err
	}
	e.put(systemKey(settingTable, s.Name), b)
	e.log.Settings = append(e.log.Settings, s.Name)
	e.snap.settings[s.Name] = s
	return nil
}

// ResetClusterSetting gives a setting its default again.
func (e *Editor) ResetClusterSetting(name string) {
	e.writes = append(e.writes, &kv.DeleteRequest{Key: systemKey(settingTable, name)})
	e.log.Settings = append(e.log.Settings, name)
	delete(e.snap.settings, name)
}

// system is the descriptor of the database whose tables are computed. No user may change it.
func system() *catalog.Database {
	return &catalog.Database{Header: catalog.Header{ID: systemDB, Version: 1, Name: System, Owner: "node"}}
}
