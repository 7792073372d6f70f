package main

import (
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	mqtt "github.com/eclipse/paho.mqtt.golang"
	serf "github.com/hashicorp/serf/client"
	"github.com/nsqio/go-nsq"
)

var errTimeout = errors.New("no answer in time")

// retained has registers that are the retained messages of MQTT topics.
func retained(c *client) {
	await := func(t mqtt.Token) error {
		if !t.WaitTimeout(timeout) {
			return errTimeout
		}
		return t.Error()
	}
	session := func(node string, do func(mqtt.Client) error) error {
		m := mqtt.NewClient(mqtt.NewClientOptions().AddBroker("tcp://" + node + ":1883").SetClientID(fmt.Sprint(c.name, "-", c.last)).
			SetProtocolVersion(4).SetAutoReconnect(false).SetConnectTimeout(timeout))
		defer m.Disconnect(10)
		if err := await(m.Connect()); err != nil {
			return err
		}
		return do(m)
	}
	c.registers(func(node, key string) (value string, err error) {
		// The broker does not say that a topic has no retained message. It delivers in order, so a message to this client ends the wait.
		end, arrived := fmt.Sprint("end/", c.last), make(chan mqtt.Message, 1000)
		err = session(node, func(m mqtt.Client) error {
			if err := await(m.SubscribeMultiple(map[string]byte{key: 0, end: 0}, func(_ mqtt.Client, got mqtt.Message) { arrived <- got })); err != nil {
				return err
			}
			m.Publish(end, 0, false, "end")
			for limit := time.After(timeout); ; {
				select {
				case got := <-arrived:
					if got.Topic() == end {
						return nil
					} else if got.Retained() {
						value = string(got.Payload())
					}
				case <-limit:
					return errTimeout
				}
			}
		})
		return value, err
	}, func(node, key, value string) error {
		return session(node, func(m mqtt.Client) error { return await(m.Publish(key, 1, true, value)) })
	})
}

// queue publishes to a topic of nsqd, and takes messages from its one channel. A message is finished only after the history has it.
func queue(c *client) {
	node, arrived := c.nodes[0], make(chan *nsq.Message, 1000)
	config := nsq.NewConfig()
	config.MaxInFlight, config.MaxAttempts = 10, 0
	config.HeartbeatInterval, config.ReadTimeout = time.Second, 3*time.Second
	config.LookupdPollInterval = time.Second // also the time before it connects again
	consumer, err := nsq.NewConsumer("queue", "all", config)
	if err != nil {
		log.Fatal(err)
	}
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		m.DisableAutoResponse()
		arrived <- m
		return nil
	}))
	for consumer.ConnectToNSQD(node+":4150") != nil {
		time.Sleep(100 * time.Millisecond)
	}
	for ; ; time.Sleep(rand.N(200 * time.Millisecond)) {
		if rand.IntN(3) == 0 && time.Now().Before(c.quiet) {
			c.change(node, "append", "queue", func(n int) error {
				return ask("POST", "http://"+node+":4151/pub?topic=queue", http.Header{}, strconv.Itoa(n), nil)
			})
		}
		var m *nsq.Message
		c.observe(node, "deq", "queue", func() (any, error) {
			select {
			case m = <-arrived:
				return number(string(m.Body)), nil
			default: // an empty queue counts as served only if the server answers
				return nil, ask("GET", "http://"+node+":4151/ping", http.Header{}, "", nil)
			}
		})
		if m != nil {
			m.Finish()
		}
	}
}

// memberTags has a set of the tags of all members of a Serf cluster: an agent adds to its own, and tells those that gossip brought it.
func memberTags(c *client) {
	session := func(node string, do func(*serf.RPCClient) error) error {
		done := make(chan error, 1)
		go func() { // the library waits for answers without a limit
			agent, err := serf.ClientFromConfig(&serf.Config{Addr: node + ":7373", Timeout: timeout})
			if err == nil {
				err = do(agent)
				agent.Close()
			}
			done <- err
		}()
		select {
		case err := <-done:
			return err
		case <-time.After(timeout):
			return errTimeout
		}
	}
	c.set(3*time.Second, func(node string) ([]string, error) {
		var members []serf.Member
		err := session(node, func(agent *serf.RPCClient) (err error) {
			members, err = agent.Members()
			return err
		})
		var tags []string
		for _, m := range members {
			for tag := range m.Tags {
				tags = append(tags, tag)
			}
		}
		return tags, err
	}, func(node, element string) error {
		return session(node, func(agent *serf.RPCClient) error { return agent.UpdateTags(map[string]string{element: ""}, nil) })
	})
}
