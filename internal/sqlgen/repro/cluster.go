package repro

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Cluster is the cluster that a script declares in its first lines.
type Cluster struct {
	Regions []Region
	// Gateway is the node that runs the statements, such as n2. Empty means the first.
	Gateway string
	Knobs   []Knob
}

// Region has one node in each of its zones.
type Region struct {
	Name  string
	Zones int
}

// Knob is a value of one of the database's knobs, such as 3 or 500ms.
type Knob struct{ Name, Value string }

// Limits of a declared cluster. Zones are named by letters.
const (
	MaxZones   = 26
	MaxRegions = 8
)

// Nodes returns the number of nodes.
func (c Cluster) Nodes() (n int) {
	for _, r := range c.Regions {
		n += r.Zones
	}
	return n
}

// String returns the lines that declare the cluster.
func (c Cluster) String() string {
	text := ".cluster"
	for _, r := range c.Regions {
		text += fmt.Sprintf(" %s:%d", r.Name, r.Zones)
	}
	if c.Gateway != "" {
		text += "\n.gateway " + c.Gateway
	}
	for _, k := range c.Knobs {
		text += "\n.knob " + k.Name + " " + k.Value
	}
	return text + "\n"
}

// CutCluster returns the cluster that a script declares before its first statement or other
// command, and the rest of the script. The cluster is nil if there is no declaration.
func CutCluster(script string) (c *Cluster, rest string, err error) {
	rest = script
	for unread := script; unread != ""; {
		var line string
		line, unread, _ = strings.Cut(unread, "\n")
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(words[0], "--"):
			continue
		case words[0] == ".cluster" && c == nil:
			c = &Cluster{}
			err = c.parseRegions(words[1:])
		case words[0] != ".gateway" && words[0] != ".knob":
			return c, rest, nil
		case c == nil:
			err = fmt.Errorf("%s must follow .cluster", words[0])
		case words[0] == ".gateway" && len(words) == 2:
			c.Gateway = words[1]
		case words[0] == ".knob" && len(words) == 3:
			c.Knobs = append(c.Knobs, Knob{words[1], words[2]})
		default:
			err = fmt.Errorf("%q: write .gateway NODE or .knob NAME VALUE", line)
		}
		if err != nil {
			return nil, "", err
		}
		rest = unread
	}
	return c, rest, nil
}

func (c *Cluster) parseRegions(words []string) error {
	if len(words) == 0 || len(words) > MaxRegions {
		return fmt.Errorf(".cluster needs 1 to %d regions, such as .cluster us-east:3", MaxRegions)
	}
	for _, word := range words {
		name, count, _ := strings.Cut(word, ":")
		zones, err := strconv.Atoi(count)
		if err != nil || name == "" || zones < 1 || zones > MaxZones {
			return fmt.Errorf(".cluster: %q is not a region with 1 to %d nodes, such as us-east:3", word, MaxZones)
		}
		if slices.ContainsFunc(c.Regions, func(r Region) bool { return r.Name == name }) {
			return fmt.Errorf(".cluster: the region %s is listed twice", name)
		}
		c.Regions = append(c.Regions, Region{name, zones})
	}
	return nil
}
