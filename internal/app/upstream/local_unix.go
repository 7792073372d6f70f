//go:build unix

package upstream

import (
	"simulacrum/internal/app/postgres"
)

// launchLocal starts a temporary server.
func launchLocal() (connString string, stop func(), err error) {
	server, err := postgres.LaunchForSuites()
	if err != nil {
		return "", nil, err
	}
	return server.ConnString() + " sslmode=disable", server.Stop, nil
}
