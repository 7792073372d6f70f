package conn

import (
	"simulacrum/db/sql/schema"
	"simulacrum/sim/env"
)

// lookUp calls find with the transaction's catalog, and after an error once more with the newest one.
// The node's lease may lack an object that another gateway has just created.
func lookUp[T any](t env.Task, c *Conn, find func(*schema.Catalog) (T, error)) (found T, err error) {
	cat, err := c.catalog(t)
	if err != nil {
		return found, err
	}
	if found, err = find(cat); err != nil && !interruptsLocking(err) {
		if cat, err = c.upgradeCatalog(t, err); err == nil {
			return find(cat)
		}
	}
	return found, err
}
