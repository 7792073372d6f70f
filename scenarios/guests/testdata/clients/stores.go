package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/smtp"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
	"github.com/jlaffaye/ftp"
)

// dial makes a connection for one operation, which has timeout for all that it does.
func dial(network, address string) (net.Conn, error) {
	conn, err := net.DialTimeout(network, address, timeout)
	if err != nil {
		return nil, err
	}
	return conn, conn.SetDeadline(time.Now().Add(timeout))
}

// ask sends a request, and decodes the JSON of its answer unless answer is nil. It never sends one twice.
func ask(method, url string, header http.Header, body string, answer any) error {
	q, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	q.Header, q.Close = header, true
	a, err := (&http.Client{Timeout: timeout}).Do(q)
	if err != nil {
		return err
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	switch {
	case err != nil:
		return err
	case a.StatusCode != http.StatusOK:
		return fmt.Errorf("%s: %s", a.Status, bytes.TrimSpace(text))
	case answer == nil:
		return nil
	}
	return json.Unmarshal(text, answer)
}

// redisKeys has registers that are keys of Redis.
func redisKeys(c *client) {
	do := func(node, command string, args ...any) (string, error) {
		conn, err := dial("tcp", node+":6380")
		if err != nil {
			return "", err
		}
		defer conn.Close()
		text, err := redis.String(redis.NewConn(conn, timeout, timeout).Do(command, args...))
		if errors.Is(err, redis.ErrNil) {
			return "", nil
		}
		return text, err
	}
	c.registers(func(node, key string) (string, error) { return do(node, "GET", key) }, func(node, key, value string) error {
		_, err := do(node, "SET", key, value)
		return err
	})
}

// keyTags has registers that are the tags of the key which local-kms.toml seeds.
func keyTags(c *client) {
	const id = "00000000-0000-4000-8000-000000000001"
	call := func(node, name, body string, answer any) error {
		header := http.Header{"Content-Type": {"application/x-amz-json-1.1"}, "X-Amz-Target": {"TrentService." + name}}
		return ask("POST", "http://"+node+":8080/", header, body, answer)
	}
	c.registers(func(node, key string) (string, error) {
		var list struct {
			Tags []struct{ TagKey, TagValue string }
		}
		err := call(node, "ListResourceTags", fmt.Sprintf(`{"KeyId": %q}`, id), &list)
		for _, tag := range list.Tags {
			if tag.TagKey == key {
				return tag.TagValue, err
			}
		}
		return "", err
	}, func(node, key, value string) error {
		return call(node, "TagResource", fmt.Sprintf(`{"KeyId": %q, "Tags": [{"TagKey": %q, "TagValue": %q}]}`, id, key, value), nil)
	})
}

// mails has a set of the subjects in one mailbox: SMTP adds, and the REST interface reads.
func mails(c *client) {
	c.set(time.Second, func(node string) (subjects []string, err error) {
		var all []struct{ Subject string }
		err = ask("GET", "http://"+node+":9000/api/v1/mailbox/box", http.Header{}, "", &all)
		for _, m := range all {
			subjects = append(subjects, m.Subject)
		}
		return subjects, err
	}, sendMail)
}

func sendMail(node, subject string) error {
	conn, err := dial("tcp", node+":2500")
	if err != nil {
		return err
	}
	defer conn.Close()
	s, err := smtp.NewClient(conn, node)
	if err != nil {
		return err
	}
	if err := errors.Join(s.Mail("client@example.test"), s.Rcpt("box@example.test")); err != nil {
		return err
	}
	w, err := s.Data()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "From: client@example.test\r\nTo: box@example.test\r\nSubject: %s\r\n\r\nHello.\r\n", subject)
	return errors.Join(err, w.Close()) // which waits for the server's answer
}

// ftpFiles has a set of the names of files.
func ftpFiles(c *client) {
	session := func(node string, do func(*ftp.ServerConn) error) error {
		s, err := ftp.Dial(node+":2121", ftp.DialWithDialFunc(dial))
		if err != nil {
			return err
		}
		defer s.Quit()
		if err = s.Login("admin", "admin"); err == nil {
			err = do(s)
		}
		if err != nil {
			return errors.New(err.Error()) // a refused connection for the data does not say that nothing happened
		}
		return nil
	}
	c.set(time.Second, func(node string) (elements []string, err error) {
		err = session(node, func(s *ftp.ServerConn) error {
			names, err := s.NameList("/")
			for _, name := range names {
				if element, ok := strings.CutSuffix(name, ".txt"); ok {
					elements = append(elements, element)
				}
			}
			return err
		})
		return elements, err
	}, func(node, element string) error {
		return session(node, func(s *ftp.ServerConn) error { return s.Stor(element+".txt", strings.NewReader(element)) })
	})
}
