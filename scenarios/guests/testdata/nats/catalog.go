package main

import (
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/assert"
)

// catalog checks the cluster's metadata, which has a Raft group of its own. It creates and deletes
// empty streams one after another, and never reuses a name. A list of the streams may be stale, but
// if it has one of them, it must reflect all changes that were acknowledged before that creation.
type catalog struct {
	live    []string // the streams that were created, and whose deletion was not requested
	deleted []string // the streams whose deletion was acknowledged
}

func runCatalog() {
	c := &catalog{}
	repeat(time.Second, func() {
		n := anyNode()
		if len(c.live) > 2 && oneIn(3) {
			c.deleteOldest(n)
		} else if c.create(n) {
			c.audit(n)
		}
	})
}

// create reports whether a new stream was acknowledged. It has one replica in memory, which costs
// no Raft group. A restart loses the messages of such a stream, but not the stream.
func (c *catalog) create(n *node) bool {
	name := fmt.Sprint("EMPTY", unique())
	_, err := n.api("STREAM.CREATE."+name, object{"name": name, "storage": "memory", "num_replicas": 1})
	log.Printf("creating %s through %s: %v", name, n.name, err)
	if err == nil {
		c.live = append(c.live, name)
	}
	return err == nil
}

func (c *catalog) deleteOldest(n *node) {
	name := c.live[0]
	c.live = c.live[1:]
	_, err := n.api("STREAM.DELETE."+name, nil)
	log.Printf("deleting %s through %s: %v", name, n.name, err)
	if err == nil {
		c.deleted = append(c.deleted, name)
	}
}

// audit compares the list of streams with the changes, if the list has the stream just created.
func (c *catalog) audit(n *node) {
	newest := c.live[len(c.live)-1]
	list, err := n.api("STREAM.NAMES", nil)
	if err != nil || !slices.Contains(list.Streams, newest) {
		return
	}
	assert.Reachable("the list of streams is compared with its changes", nil)
	for _, name := range c.live {
		if !slices.Contains(list.Streams, name) {
			violation("an acknowledged stream disappears", "%s lists %s, but not the earlier %s", n.name, newest, name)
			break
		}
	}
	for _, name := range c.deleted {
		if slices.Contains(list.Streams, name) {
			violation("a deleted stream returns", "%s lists %s, and %s, which was deleted before", n.name, newest, name)
			break
		}
	}
}
