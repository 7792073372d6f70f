package adapter

import (
	"errors"

	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/server"
	"simulacrum/db/sql/schema"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

const newest = int(version.Newest)

func startServer(t env.Task, e env.Env, cfg server.Config, c oldbuild.Config) (*server.Server, error) {
	cfg.JoinVersion = version.Version(c.JoinVersion)
	s, err := server.Start(t, e, cfg)
	if errors.As(err, new(*version.UnsupportedError)) {
		return nil, oldbuild.ErrRefused
	}
	return s, err
}

func checkRecord(key, value []byte) error {
	_, err := schema.RecordJSON(key, value)
	return err
}
