package program

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
)

// The statuses by which the replies of Redis's protocol are handled like those of HTTP.
const (
	redisValue = http.StatusOK
	redisNil   = http.StatusNotFound
	redisError = http.StatusInternalServerError
)

// commandWord matches one word of a command, which may be in single or double quotes.
var commandWord = regexp.MustCompile(`^\s*(?:"([^"]*)"|'([^']*)'|([^\s"']\S*))(?:\s+|$)`)

// splitCommand returns the words of a command of Redis's protocol.
func splitCommand(command string) (words []string, err error) {
	for rest := command; rest != "" || words == nil; {
		m := commandWord.FindStringSubmatch(rest)
		if m == nil {
			return nil, fmt.Errorf(`%q: write a command such as "SET {key} {value}", and close each quote before a space`, command)
		}
		words, rest = append(words, m[1]+m[2]+m[3]), rest[len(m[0]):]
	}
	return words, nil
}

// redisConn is a connection as the library sees it.
type redisConn struct{ *reader }

// SetReadDeadline does nothing. The library would clear the limit that Conns has set.
func (redisConn) SetReadDeadline(time.Time) error { return nil }

// hugeLength matches the start of a string or an array with a length of 10 million or more.
var hugeLength = regexp.MustCompile(`(?m)^[$*]\d{8}`)

// Read refuses a huge length, for which the library would allocate the simulator's memory.
func (c redisConn) Read(p []byte) (int, error) {
	n, err := c.reader.Read(p)
	if hugeLength.Match(p[:n]) {
		return 0, errors.New("the reply announces 10 million bytes or elements, or more")
	}
	return n, err
}

// command sends a command of Redis's protocol, and returns the kind and the text of its reply.
func (c *Conns) command(node string, port uint16, command string) (status int, answer string, err error) {
	words, err := splitCommand(command)
	if err != nil {
		return 0, "", err
	}
	r, address, err := c.conn(node, port)
	if err != nil {
		return 0, "", err
	}
	reply, err := redis.NewConn(redisConn{r}, 0, 0).Do(words[0], redis.Args{}.AddFlat(words[1:])...)
	_, isErrorReply := reply.(redis.Error)
	if err != nil && !isErrorReply {
		_ = r.Close()
		return 0, "", err
	}
	c.idle[address] = r
	switch {
	case isErrorReply:
		return redisError, replyText(reply), nil
	case reply == nil:
		return redisNil, "", nil
	}
	return redisValue, replyText(reply), nil
}

// replyText returns a reply as text. The elements of an array each have a line.
func replyText(reply any) string {
	switch reply := reply.(type) {
	case nil:
		return ""
	case []byte:
		return string(reply)
	case []any:
		lines := make([]string, len(reply))
		for i, element := range reply {
			lines[i] = replyText(element)
		}
		return strings.Join(lines, "\n")
	}
	return fmt.Sprint(reply)
}
