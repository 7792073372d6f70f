package node

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/placement"
	"simulacrum/simtest/run"
)

// Local is a cluster of child processes on this machine.
type Local struct {
	Nodes     []*Process
	Addresses []string
	cfg       Config
	password  string // of root, if the stores are new and encrypted
}

// StartLocal starts size nodes on consecutive ports from cfg.Listen, or on any ports if that port is
// 0. Their stores are n1, n2 and so on below cfg.Store, and are reused if they exist. It returns when
// every range has all its replicas.
func StartLocal(ctx context.Context, program string, size int, cfg Config, log func(node int, line string)) (_ *Local, err error) {
	c := &Local{cfg: cfg}
	first, err := cfg.listenAddress()
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(c.store(size)); err == nil {
		return nil, &run.UsageError{File: cfg.Store, What: fmt.Sprintf("the cluster has more than %d nodes", size), Remedy: "start all of them, or name another -store"}
	}
	_, err = os.Stat(c.store(0))
	needsPassword := os.IsNotExist(err) && len(cfg.StoreKeys) > 0
	var listeners []net.Listener
	for i := range size {
		l, err := net.Listen("tcp", net.JoinHostPort(first.IP.String(), strconv.Itoa(first.Port+i*min(first.Port, 1))))
		if err != nil {
			return nil, &run.UsageError{What: err.Error(), Remedy: "choose other ports with -listen"}
		}
		defer l.Close()
		listeners, c.Addresses = append(listeners, l), append(c.Addresses, l.Addr().String())
	}
	defer func() {
		if err != nil {
			c.Kill()
		}
	}()
	for i, l := range listeners {
		p, err := StartProcess(program, c.config(i), l, func(line string) { log(i+1, line) })
		if err != nil {
			return nil, err
		}
		c.Nodes = append(c.Nodes, p)
		select { // one at a time, so that new nodes get their IDs in order
		case <-p.Ready():
		case <-p.Done():
			return nil, &run.UsageError{What: fmt.Sprintf("n%d did not start: %v", i+1, p.Err())}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if needsPassword {
		r, err := Ask(ctx, c.Addresses[0], cfg.Certs, Request{Op: OpResetPassword})
		if err != nil {
			return nil, err
		}
		c.password = r.Password
	}
	return c, c.awaitReplicas(ctx)
}

func (c *Local) store(i int) string { return filepath.Join(c.cfg.Store, fmt.Sprintf("n%d", i+1)) }

func (c *Local) config(i int) Config {
	cfg := c.cfg
	cfg.Store, cfg.Join = c.store(i), c.Addresses[:i]
	cfg.Locality = placement.Locality{{Name: placement.RegionKey, Value: "local"}, {Name: placement.ZoneKey, Value: fmt.Sprintf("local-%c", 'a'+i%3)}}
	return cfg
}

// replicationTime limits the wait for a local cluster's replicas.
const replicationTime = time.Minute

func (c *Local) awaitReplicas(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, replicationTime)
	defer cancel()
	wanted := 1
	if len(c.Nodes) >= 3 {
		wanted = 3
	}
	for ; ; time.Sleep(100 * time.Millisecond) {
		r, err := Ask(ctx, c.Addresses[0], c.cfg.Certs, Request{Op: OpStatus})
		if err == nil && !r.Health.Partial && r.MinVoters >= wanted {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("waiting for %d replicas of each range: %w", wanted, ctx.Err())
		}
	}
}

// URL returns the URL with which root connects to a node, counted from 0.
func (c *Local) URL(i int) string {
	password, _ := os.ReadFile(filepath.Join(c.store(0), PasswordFile)) // the user may have removed it
	return c.cfg.URL(c.Addresses[i], cmp.Or(c.password, strings.TrimSpace(string(password))))
}

// URL returns the URL with which root connects to a node of this configuration. password may be empty.
func (c *Config) URL(address, password string) string {
	u := url.URL{Scheme: "postgres", User: url.User("root"), Host: address, Path: "/defaultdb"}
	if password != "" && !c.Trust {
		u.User = url.UserPassword("root", password)
	}
	if c.Certs != "" {
		path := strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(filepath.Join(c.Certs, AuthorityFile)))
		u.RawQuery = "sslmode=verify-full&sslrootcert=" + path
	}
	return u.String()
}

// Stop stops all nodes cleanly. They do not drain, since no node remains to take their leases.
func (c *Local) Stop() {
	for _, p := range c.Nodes {
		p.SetPaused(false)
		p.Stop(false)
	}
	for _, p := range c.Nodes {
		<-p.Done()
	}
}

// Kill sends SIGKILL to all nodes at the same time, and waits for their exits.
func (c *Local) Kill() {
	for _, p := range c.Nodes {
		_ = p.cmd.Process.Kill() // fails if it has exited
	}
	for _, p := range c.Nodes {
		<-p.Done()
	}
}
