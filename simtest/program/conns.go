package program

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
)

// Conns are the connections of a client to the programs of a simulation. They belong to one task, and start no goroutines. For an
// http.Client, Conns is a RoundTripper:
//
//	web := &http.Client{Transport: program.NewConns(t, c, 2*time.Second)}
//	answer, err := web.Get("http://n1:8080/x")
type Conns struct {
	client *guest.Client
	limit  time.Duration
	idle   map[string]*reader // by address
}

type reader struct {
	*guest.Conn
	*bufio.Reader
}

// Read implements io.Reader, of the two that are embedded.
func (r *reader) Read(p []byte) (int, error) { return r.Reader.Read(p) }

// NewConns makes them for task t of e's process. A request may take as long as limit.
func NewConns(t env.Task, e env.Env, limit time.Duration) *Conns {
	return &Conns{guest.NewClient(t, e, hosts(e)), limit, map[string]*reader{}}
}

// Dial connects to a port of a node, for any other protocol. Calls on the connection end after the limit, counted from the dial: SetLimit sets another.
func (c *Conns) Dial(node string, port uint16) (*guest.Conn, error) {
	return c.client.Dial(node, port, c.limit)
}

// conn is one that is open, or a new one.
func (c *Conns) conn(node string, port uint16) (r *reader, address string, err error) {
	address = fmt.Sprintf("%s:%d", node, port)
	if r = c.idle[address]; r != nil {
		delete(c.idle, address)
		if r.Usable() {
			r.SetLimit(c.limit)
			return r, address, nil
		}
		_ = r.Close()
	}
	conn, err := c.client.Dial(node, port, c.limit)
	if err != nil {
		return nil, address, err
	}
	return &reader{conn, bufio.NewReader(conn)}, address, nil
}

// Line sends a line and returns the one that answers it, both without their ends.
func (c *Conns) Line(node string, port uint16, line string) (string, error) {
	r, address, err := c.conn(node, port)
	if err != nil {
		return "", err
	}
	if _, err = io.WriteString(r.Conn, line+"\r\n"); err == nil {
		line, err = r.ReadString('\n')
	}
	if err != nil {
		_ = r.Close()
		return "", err
	}
	c.idle[address] = r
	return strings.TrimRight(line, "\r\n"), nil
}

// HTTP makes a request and reads the whole answer.
func (c *Conns) HTTP(method, node string, port uint16, path, body string) (status int, answer string, err error) {
	q, err := http.NewRequest(method, fmt.Sprintf("http://%s:%d%s", node, port, path), strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	a, err := c.RoundTrip(q)
	if err != nil {
		return 0, "", err
	}
	defer a.Body.Close()
	b, err := io.ReadAll(a.Body)
	return a.StatusCode, string(b), err
}

// The protocols of a scenario's requests.
const (
	protocolHTTP  = "http"
	protocolLine  = "line"
	protocolRedis = "redis"
)

func checkProtocol(protocol string) error {
	if !slices.Contains([]string{"", protocolHTTP, protocolLine, protocolRedis}, protocol) {
		return fmt.Errorf("protocol %q: use http, line or redis", protocol)
	}
	return nil
}

// checkRequest returns an error if a request, which may be "", is not a command that its protocol can send.
func checkRequest(protocol, request string) (err error) {
	if protocol == protocolRedis && request != "" {
		_, err = splitCommand(request)
	}
	return err
}

// statusError returns the error for a response with a status of failure.
func statusError(protocol string, status int, answer string) error {
	switch {
	case protocol != protocolRedis:
		return fmt.Errorf("status %d: %s", status, firstLine(answer))
	case status == redisNil:
		return errors.New("the reply is nil")
	}
	return errors.New(firstLine(answer))
}

// send sends a request as a scenario writes it: a line, a command of Redis, or else a method, a path
// and a body. The status of a line is 0.
func (c *Conns) send(protocol, node string, port uint16, request string) (status int, answer string, err error) {
	switch protocol {
	case protocolLine:
		answer, err = c.Line(node, port, request)
		return 0, answer, err
	case protocolRedis:
		return c.command(node, port, request)
	}
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	return c.HTTP(method, node, port, path, body)
}

// closeIdle closes the connections that are kept for later requests.
func (c *Conns) closeIdle() {
	for _, address := range sortedKeys(c.idle) {
		_ = c.idle[address].Close()
	}
	clear(c.idle)
}

// RoundTrip implements http.RoundTripper.
func (c *Conns) RoundTrip(q *http.Request) (*http.Response, error) {
	port := uint16(80)
	if text := q.URL.Port(); text != "" {
		if _, err := fmt.Sscan(text, &port); err != nil {
			return nil, err
		}
	}
	if q.URL.Scheme != "http" {
		return nil, errors.New("requests to simulated machines go over http, not " + q.URL.Scheme)
	}
	r, address, err := c.conn(q.URL.Hostname(), port)
	if err != nil {
		return nil, err
	}
	if err = q.Write(r.Conn); err == nil {
		var a *http.Response
		if a, err = readFinalResponse(r.Reader, q); err == nil {
			a.Body = &body{a.Body, c, r, address, !a.Close && !q.Close, false}
			return a, nil
		}
	}
	_ = r.Close()
	return nil, err
}

// readFinalResponse skips informational responses, such as 103 Early Hints, and returns the next one.
func readFinalResponse(r *bufio.Reader, q *http.Request) (*http.Response, error) {
	for {
		a, err := http.ReadResponse(r, q)
		if err != nil || a.StatusCode/100 != 1 || a.StatusCode == http.StatusSwitchingProtocols {
			return a, err
		}
	}
}

// body gives its connection back when it has been read to the end.
type body struct {
	io.ReadCloser
	conns   *Conns
	reader  *reader
	address string
	keep    bool
	ended   bool
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF && !b.ended {
		b.ended = true
		if b.keep {
			b.conns.idle[b.address] = b.reader
		} else {
			_ = b.reader.Close()
		}
	}
	return n, err
}

// Close implements io.Closer.
func (b *body) Close() error {
	if !b.ended {
		b.ended = true
		return b.reader.Close()
	}
	return nil
}
