//go:build version1

package adapter

import (
	"bytes"
	"encoding/json"
	"errors"

	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/keys"
	"simulacrum/db/server"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/sim/env"
)

const newest = 1

// startServer stands in for the checks of node.json and of joins, which version 1 makes outside of db.
func startServer(t env.Task, e env.Env, cfg server.Config, c oldbuild.Config) (*server.Server, error) {
	if max(c.DiskVersion, c.JoinVersion) > newest {
		return nil, oldbuild.ErrRefused
	}
	return server.Start(t, e, cfg)
}

// descriptor is the unexported schema.object of version 1.
type descriptor struct {
	Database *catalog.Database
	Schema   *catalog.Schema
	Table    *catalog.Table
	Enum     *catalog.UserType
	Routine  *catalog.Routine
}

// checkRecord refuses unknown fields. Version 1 ignores them, and drops them when it rewrites the record.
func checkRecord(key, value []byte) error {
	d := json.NewDecoder(bytes.NewReader(value))
	d.DisallowUnknownFields()
	switch inTable := func(id uint64) bool { return bytes.HasPrefix(key, keys.IndexPrefix(id, 1)) }; {
	case inTable(2):
		return d.Decode(new(descriptor))
	case inTable(4):
		return d.Decode(new(catalog.Role))
	case inTable(6):
		return d.Decode(new(catalog.Statistics))
	case inTable(7):
		return d.Decode(new(schema.ClusterSetting))
	case inTable(8):
		return d.Decode(new(schema.Job))
	}
	return errors.New("version 1 has no such system table")
}
