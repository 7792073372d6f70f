package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"simulacrum/db/mvcc"
	"simulacrum/db/server"
	"simulacrum/db/storage"
	"simulacrum/db/storage/crypt"
	"simulacrum/db/version"
	"simulacrum/simtest/run"
)

// startup is what Start shares with the connections that arrive before it has returned.
type startup struct {
	done chan struct{} // closed when Start returns
	err  error         // of Start; set before that
	// wait describes what Start waits for, if that may take long.
	wait atomic.Pointer[string]
	// caller is the address of a node that has connected meanwhile.
	caller atomic.Pointer[string]
}

func (s *startup) succeeded() bool {
	select {
	case <-s.done:
		return s.err == nil
	default:
		return false
	}
}

func (s *startup) describe() string {
	if wait := s.wait.Load(); wait != nil {
		return "the node is starting, and " + *wait
	}
	return "the node is starting"
}

// await returns nil when the node serves, or an error if the start has failed or is in a long wait.
func (s *startup) await() error {
	for {
		select {
		case <-s.done:
			if s.err != nil {
				return errors.New("the node could not start; its log has the reason")
			}
			return nil
		case <-time.After(quietWait):
			if s.wait.Load() != nil {
				return errors.New(s.describe())
			}
		}
	}
}

// waitingForClock implements server.Config.WaitingForClock.
func (n *Node) waitingForClock(d time.Duration) {
	if d <= quietWait { // as after every quick restart
		return
	}
	wait := fmt.Sprintf("waiting %v for the clock, until %s: the node has used timestamps up to then, so its clock was ahead or is behind; correct the clock, wait, or replace the node",
		d.Round(time.Second), time.Unix(0, n.proc.Wall()).Add(d).Format(time.RFC3339))
	n.log.print(wait)
	n.startup.wait.Store(&wait)
}

// RedialTime is how long the nodes of a cluster take at most to dial a member that has returned.
const RedialTime = 3 * time.Second

// checkNotExpected returns an error if a node has connected within Config.FoundingWait of the given
// time. No node can know a new cluster yet, so this address is that of a member that has lost its store.
func (n *Node) checkNotExpected(ctx context.Context, listening time.Time) error {
	if n.cfg.FoundingWait == 0 {
		return nil
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(n.cfg.FoundingWait - time.Since(listening)):
	}
	if caller := n.startup.caller.Load(); caller != nil {
		return n.store.refuse(fmt.Sprintf("the store is empty, but the node at %.100q expects a member of its cluster at this address", *caller),
			"to replace a lost store, add -join with that address and decommission the old node; to create a new cluster, stop the old one or change -listen")
	}
	return nil
}

// explain turns the failures that an operator can repair into a *run.UsageError.
func (s *store) explain(err error) error {
	switch {
	case err == nil || s == nil || errors.As(err, new(*run.UsageError)):
		return err
	case errors.Is(err, crypt.ErrWrongKey):
		return s.refuse(err.Error(), "pass the store's key with -store-key")
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return s.refuse("the disk is full: "+err.Error(), "free space or enlarge the disk, and start the node again; remove no file of the store, since *.log holds data too")
	case errors.Is(err, server.ErrDuplicateNode):
		return s.refuse(err.Error(), "start this node on its own store, or on an empty -store with -join")
	case errors.As(err, new(*version.UnsupportedError)):
		return s.refuse(err.Error(), "use a newer build")
	case errors.Is(err, storage.ErrRolledBack), errors.Is(err, crypt.ErrNotEncrypted), errors.Is(err, storage.ErrKeyRequired) && s.Bootstrapped,
		errors.As(err, new(*storage.CorruptionError)), errors.As(err, new(*crypt.CorruptionError)), errors.As(err, new(*mvcc.CorruptionError)):
		return s.refuse("the store is damaged: "+strings.TrimPrefix(err.Error(), "storage: "), restoreOrReplace)
	case errors.As(err, new(*fs.PathError)):
		return s.refuse(err.Error(), "check the disk and the permissions of the store, or "+replaceNode)
	}
	return err
}
