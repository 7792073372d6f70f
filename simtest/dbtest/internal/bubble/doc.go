// Package bubble wakes the goroutine that drives a testing/synctest bubble when all others are idle.
//
// synctest.Wait does that, unless a goroutine waits for a mutex: it then never returns, and the
// bubble's clock stops. This happens whenever a lock is held across a query, also inside
// database/sql. A Monitor outside of the bubble recognizes such a stall in a stack dump, and wakes the
// driver. The driver continues without the clock until a response lets the holder release the lock.
//
// A bubble cannot be ended from outside. One that can make no progress is abandoned: its goroutines
// stay blocked, and Watch returns an error that says where.
package bubble
