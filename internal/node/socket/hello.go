package socket

import (
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// GreetingTime limits the time to connect and to exchange Hello and Reply.
const GreetingTime = 5 * time.Second

// Magic is the first byte of each JSON message. No request of TLS, HTTP or PostgreSQL starts with it.
const Magic = 0xd5

// maxJSON is the size limit of a JSON message.
const maxJSON = 1 << 20

// Protocol identifies the protocol of leases. Builds that differ in it cannot form a cluster. Those with
// epoch leases send none. Administrative requests do not depend on it.
const Protocol = 1

// ErrOtherProtocol is the refusal between builds of different protocols.
const ErrOtherProtocol = RefusedError("the two builds have different protocols for leases: stop all nodes, and then start each with the newer build")

// Hello is the first message of a connection.
type Hello struct {
	Protocol int `json:",omitempty"` // Dial sets it
	From, To string
	Cluster  uint64 `json:",omitempty"`
	// Admin announces one administrative request in place of frames.
	Admin bool `json:",omitempty"`
}

// Reply answers a Hello.
type Reply struct {
	Protocol int    `json:",omitempty"`
	Refusal  string `json:",omitempty"`
}

// Accepted is the reply that refuses nothing.
var Accepted = Reply{Protocol: Protocol}

// RefusedError is the refusal in a Reply.
type RefusedError string

func (e RefusedError) Error() string { return string(e) }

// greet sends a Hello and waits for the Reply. It closes c if it returns an error.
func greet(c net.Conn, h Hello) error {
	_ = c.SetDeadline(time.Now().Add(GreetingTime))
	var reply Reply
	h.Protocol = Protocol
	err := WriteJSON(c, h)
	if err == nil {
		reply, err = ReadJSON[Reply](c)
	}
	if err == nil && reply.Refusal != "" {
		err = RefusedError(reply.Refusal)
	} else if err == nil && !h.Admin && reply.Protocol != Protocol {
		err = ErrOtherProtocol
	}
	if err != nil {
		c.Close()
		return err
	}
	return c.SetDeadline(time.Time{})
}

// Dial connects to an address and greets the listener. config is nil for a connection without TLS.
func Dial(address string, config *tls.Config, h Hello) (net.Conn, error) {
	c, err := net.DialTimeout("tcp", address, GreetingTime)
	if err != nil {
		return nil, err
	}
	if c = tune(c); config != nil {
		config = config.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address)
		c = tls.Client(c, config)
	}
	return c, greet(c, h)
}

// ReadHello reads the greeting of an accepted connection, and refuses a peer of another protocol. It closes c
// if it returns an error.
func ReadHello(c net.Conn) (Hello, error) {
	_ = c.SetReadDeadline(time.Now().Add(GreetingTime))
	h, err := ReadJSON[Hello](c)
	if err == nil && !h.Admin && h.Protocol != Protocol {
		_ = WriteJSON(c, Reply{Refusal: string(ErrOtherProtocol)}) // the connection ends either way
		err = ErrOtherProtocol
	}
	if err != nil {
		c.Close()
		return h, err
	}
	return h, c.SetDeadline(time.Time{})
}

// Serve calls handle in a new goroutine for each connection, until the listener is closed.
func Serve(l net.Listener, handle func(net.Conn)) {
	for {
		switch c, err := l.Accept(); {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // for example, the process is out of file descriptors
			time.Sleep(50 * time.Millisecond)
		default:
			go handle(tune(c))
		}
	}
}

// WriteJSON writes one message: Magic, the length in four bytes, and the JSON text.
func WriteJSON[T any](w io.Writer, v T) error {
	text, err := json.Marshal(v)
	if err == nil {
		_, err = w.Write(append(binary.BigEndian.AppendUint32([]byte{Magic}, uint32(len(text))), text...))
	}
	return err
}

// ReadJSON reads one message of WriteJSON, and no byte after it.
func ReadJSON[T any](r io.Reader) (v T, err error) {
	var head [5]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return v, err
	}
	n := int64(binary.BigEndian.Uint32(head[1:]))
	switch {
	case head[0] != Magic:
		return v, errors.New("the peer is not a node of this database")
	case n > maxJSON:
		return v, fmt.Errorf("a message of %d bytes exceeds the limit of %d", n, maxJSON)
	}
	text, err := io.ReadAll(io.LimitReader(r, n))
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	return v, err
}
