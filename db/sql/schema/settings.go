package schema

import (
	"maps"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/schema/internal/records"
)

// ClusterSetting returns a setting's value; ok is false if it has its default.
func (c *Catalog) ClusterSetting(name string) (value string, ok bool) {
	s := c.view.Snapshot.Settings[name]
	if s == nil {
		return "", false
	}
	return s.Value, true
}

// ClusterSettings returns the settings that do not have their defaults, by name.
func (c *Catalog) ClusterSettings() []*ClusterSetting {
	var all []*ClusterSetting
	for _, n := range slices.Sorted(maps.Keys(c.view.Snapshot.Settings)) {
		all = append(all, c.view.Snapshot.Settings[n])
	}
	return all
}

// SetClusterSetting changes a setting for all nodes.
func (e *Editor) SetClusterSetting(s *ClusterSetting) error {
	b, err := records.EncodeRecord(s)
	if err != nil {
		return err
	}
	e.put(records.SystemKey(records.SettingTable, s.Name), b)
	e.log.Settings = append(e.log.Settings, s.Name)
	e.view.Snapshot.Settings[s.Name] = s
	return nil
}

// ResetClusterSetting restores the default of a setting.
func (e *Editor) ResetClusterSetting(name string) {
	e.writes = append(e.writes, &kv.DeleteRequest{Key: records.SystemKey(records.SettingTable, name)})
	e.log.Settings = append(e.log.Settings, name)
	delete(e.view.Snapshot.Settings, name)
}
