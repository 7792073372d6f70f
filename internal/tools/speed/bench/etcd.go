package main

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// etcdCluster is three processes of the etcd on the PATH, with its default settings.
type etcdCluster struct {
	processes []*exec.Cmd
	urls      []string
}

// freePorts returns addresses on loopback that were unused a moment ago.
func freePorts(n int) (addresses []string, err error) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		addresses = append(addresses, l.Addr().String())
	}
	return addresses, nil
}

// start starts the cluster. The caller must call stop, also after an error.
func (c *etcdCluster) start(dir string) error {
	ports, err := freePorts(2 * kvNodes)
	if err != nil {
		return err
	}
	var members []string
	for i := range kvNodes {
		members, c.urls = append(members, fmt.Sprintf("e%d=http://%s", i, ports[i])), append(c.urls, "http://"+ports[kvNodes+i])
	}
	for i, member := range members {
		name, peer, _ := strings.Cut(member, "=")
		cmd := exec.Command("etcd", "--name", name, "--data-dir", filepath.Join(dir, name), "--log-level", "error",
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", strings.Join(members, ","),
			"--listen-client-urls", c.urls[i], "--advertise-client-urls", c.urls[i])
		if err := cmd.Start(); err != nil {
			return fmt.Errorf("%w; Debian's package is etcd-server", err)
		}
		c.processes = append(c.processes, cmd)
	}
	for i, end := 0, time.Now().Add(time.Minute); i < kvNodes; time.Sleep(100 * time.Millisecond) {
		client, _ := c.connect(i)
		err := client.put("ready", "")
		if client.close(); err == nil {
			i++
		} else if time.Now().After(end) {
			return err
		}
	}
	return nil
}

func (c *etcdCluster) pids() (pids []int) {
	for _, p := range c.processes {
		pids = append(pids, p.Process.Pid)
	}
	return pids
}

func (c *etcdCluster) stop() {
	for _, p := range c.processes {
		_ = p.Process.Kill()
		_ = p.Wait()
	}
}

// etcdClient makes two of etcd's gRPC calls on one connection. The official client would add gRPC
// and its dependencies to the module of every user.
type etcdClient struct {
	http http.Client
	url  string
}

func (c *etcdCluster) connect(node int) (kvClient, error) {
	var h2 http.Protocols
	h2.SetUnencryptedHTTP2(true)
	return &etcdClient{http.Client{Transport: &http.Transport{Protocols: &h2}, Timeout: time.Minute}, c.urls[node]}, nil
}

// call sends a message whose fields 1, 2 and so on are the given strings.
func (c *etcdClient) call(method string, fields ...string) ([]byte, error) {
	message := make([]byte, 5)
	for i, f := range fields {
		message = append(binary.AppendUvarint(append(message, byte((i+1)<<3|2)), uint64(len(f))), f...)
	}
	binary.BigEndian.PutUint32(message[1:], uint32(len(message)-5))
	r, err := c.http.Post(c.url+"/etcdserverpb.KV/"+method, "application/grpc", bytes.NewReader(message))
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err == nil && r.Trailer.Get("grpc-status") != "0" {
		err = fmt.Errorf("etcd's %s: %s", method, cmp.Or(r.Trailer.Get("grpc-message"), r.Header.Get("grpc-message"), r.Status))
	}
	return body, err
}

func (c *etcdClient) put(key, value string) error {
	_, err := c.call("Put", key, value)
	return err
}

// get is linearizable, which is the default of Range.
func (c *etcdClient) get(key string) ([]byte, error) { return c.call("Range", key) }

func (c *etcdClient) close() { c.http.CloseIdleConnections() }
