package program

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"simulacrum/sim/env"
	"simulacrum/simtest/world"
)

// databasePlaceholder stands for the URL of the database.
const databasePlaceholder = "{" + databaseName + "}"

// The conditions, which keep their text only on some nodes or at some starts.
const (
	ifFirstNode  = "if-first-node"
	ifOtherNode  = "if-other-node"
	ifFirstStart = "if-first-start"
	ifRestart    = "if-restart"
)

// block is a placeholder with a text of its own: a list such as {nodes:db TEXT}, or a condition.
type block struct {
	name    string
	program string // of a list; "": the node's own
	text    string
}

func (b block) isCondition() bool { return strings.HasPrefix(b.name, "if-") }

// blockStart matches a block up to its text.
var blockStart = regexp.MustCompile(`\{(?:(nodes|peers|members|spares)(?::([^ }]+))?|(if-[a-z-]+)) `)

// expandBlocks replaces each block of a text, the inner ones first. A block ends at the brace that
// balances its first, so its text may be JSON.
func expandBlocks(text string, replace func(block) string) (string, error) {
	var result strings.Builder
	for {
		m := blockStart.FindStringSubmatch(text)
		if m == nil {
			return result.String() + text, nil
		}
		before, rest, _ := strings.Cut(text, m[0])
		end := closingBrace(rest)
		if end < 0 {
			return "", fmt.Errorf("%s: the placeholder has no closing brace: balance the braces in its text", firstLine(m[0]+rest))
		}
		inner, err := expandBlocks(rest[:end], replace)
		if err != nil {
			return "", err
		}
		result.WriteString(before + replace(block{name: m[1] + m[3], program: m[2], text: inner}))
		text = rest[end+1:]
	}
}

// closingBrace returns the index of the first closing brace that has no opening one, or -1.
func closingBrace(text string) int {
	depth := 0
	for i, c := range text {
		switch {
		case c == '{':
			depth++
		case c == '}' && depth == 0:
			return i
		case c == '}':
			depth--
		}
	}
	return -1
}

// blocksOf returns the blocks of a text.
func blocksOf(text string) (all []block, err error) {
	_, err = expandBlocks(text, func(b block) string {
		all = append(all, b)
		return b.text
	})
	return all, err
}

// fillBlocks replaces the blocks of a valid text. Lists have the nodes of ownProgram unless they name
// another, and {peers} omits the node self. conditions are those that hold.
func fillBlocks(e env.Env, ownProgram, self, text string, conditions ...string) string {
	filled, _ := expandBlocks(text, func(b block) string {
		if !b.isCondition() {
			return fillList(e, cmp.Or(b.program, ownProgram), self, b)
		}
		if slices.Contains(conditions, b.name) {
			return b.text
		}
		return ""
	})
	return filled
}

// fillList repeats the text of a list for each of its nodes.
func fillList(e env.Env, program, self string, list block) string {
	nodes := nodesOf(e, program)
	switch list.name {
	case "peers":
		nodes = slices.DeleteFunc(nodes, func(n string) bool { return n == self })
	case "members":
		nodes = world.Members(e, program)
	case "spares":
		nodes = names(world.Topology(e).Spares)
	}
	var all []string
	for _, n := range nodes {
		node := strings.NewReplacer("NAME", n, "ADDRESS", hosts(e).Address(n).String(), "NUMBER", fmt.Sprint(numberOf(e, program, n)))
		all = append(all, node.Replace(list.text))
	}
	return strings.Join(all, ",")
}

// filler fills in the placeholders of a text for one process.
type filler func(text string) string

// newFiller returns the filler for the machine of e. conditions are those that hold.
func newFiller(e env.Env, conditions []string) filler {
	place, _ := world.Role(e)
	number := numberOf(e, place.Program, e.Name())
	if number == 0 { // a client
		number = slices.Index(names(world.Topology(e).Clients), e.Name()) + 1
	}
	url := ""
	if b := world.BackendOf(e); b != nil {
		url = b.URL(place)
	}
	own := strings.NewReplacer(databasePlaceholder, url, "{name}", e.Name(), "{address}", hosts(e).Address(e.Name()).String(), "{number}", fmt.Sprint(number))
	return func(text string) string {
		return fillBlocks(e, place.Program, e.Name(), own.Replace(text), conditions...)
	}
}

// list fills in arguments or variables. It omits those of which conditions leave nothing.
func (fill filler) list(texts []string) (all []string) {
	for _, text := range texts {
		if filled := fill(text); filled != "" || !strings.HasPrefix(text, "{if-") {
			all = append(all, filled)
		}
	}
	return all
}

// dependsOnStart reports whether the program's arguments or variables differ at a restart.
func (p *Program) dependsOnStart() bool {
	return slices.ContainsFunc(slices.Concat(p.Args, p.JoinArgs, p.Env), func(text string) bool {
		return strings.Contains(text, "{"+ifFirstStart) || strings.Contains(text, "{"+ifRestart)
	})
}

// checkPlaceholders returns an error for a placeholder that is malformed, names a program or a database
// that does not exist, or has a condition that means nothing in its place.
func (all parts) checkPlaceholders(client Requests, hasDatabase bool) error {
	type group struct{ texts, conditions []string }
	groups := []group{{texts: slices.Concat(client.Args, client.Env)}}
	for _, versions := range all {
		p := versions[0].spec.withVersionSettings()
		groups = append(groups,
			group{slices.Concat(p.Args, p.JoinArgs, p.Env), []string{ifFirstNode, ifOtherNode, ifFirstStart, ifRestart}},
			group{slices.Sorted(maps.Values(p.Files)), []string{ifFirstNode, ifOtherNode}}) // files are written only once
	}
	isProgram := func(name string) bool { return all.named(name) != nil || hasDatabase && name == databaseName }
	for _, g := range groups {
		for _, text := range g.texts {
			if !hasDatabase && strings.Contains(text, databasePlaceholder) {
				return fmt.Errorf("%s: the scenario has no database: add database = true at the top of the file", databasePlaceholder)
			}
			if err := checkBlocks(text, g.conditions, isProgram); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkBlocks returns an error unless each block of a text is complete, and has one of the conditions
// or lists a known program.
func checkBlocks(text string, conditions []string, isProgram func(string) bool) error {
	blocks, err := blocksOf(text)
	for _, b := range blocks {
		switch {
		case b.program != "" && !isProgram(b.program):
			return fmt.Errorf("{%s:%s %s}: there is no [[program]] named %q", b.name, b.program, b.text, b.program)
		case b.isCondition() && len(conditions) == 0:
			return fmt.Errorf("{%s %s}: conditions are for the args, env and files of a node: remove it", b.name, b.text)
		case b.isCondition() && !slices.Contains(conditions, b.name):
			return fmt.Errorf("{%s %s}: here a condition must be one of %s", b.name, b.text, strings.Join(conditions, ", "))
		}
	}
	return err
}
