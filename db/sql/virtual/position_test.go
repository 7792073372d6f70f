package virtual_test

import (
	"errors"
	"testing"

	"simulacrum/db/sql/sqlstate"
)

// SHOW runs as a longer query, but its errors point into the client's text.
func TestErrorPositionOfShow(t *testing.T) {
	const sql = "  SHOW CREATE TABLE missing"
	_, err := newClient(t).query(sql)
	var e *sqlstate.Error
	if !errors.As(err, &e) || e.Position > len(sql) {
		t.Errorf("got %#v", err)
	}
}
