package program

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// operatorKeys is the table [operator], which says how requests and calls are sent.
type operatorKeys struct {
	// Program, Protocol and Port are as in Requests, whose values are the defaults.
	Program  string        `toml:"program,omitempty"`
	Protocol string        `toml:"protocol,omitempty"`
	Port     uint16        `toml:"port,omitzero"`
	Timeout  spec.Duration `toml:"timeout,omitzero"`

	// The program that answers calls, by HTTP on the port Listen.
	Module  string   `toml:"module,omitempty"`
	Package string   `toml:"package,omitempty"`
	Tags    string   `toml:"tags,omitempty"`
	Args    []string `toml:"args,omitempty"`
	Env     []string `toml:"env,omitempty"`
	Listen  uint16   `toml:"listen,omitzero"`
}

func (k *operatorKeys) hasProgram() bool { return k.Module != "" || k.Package != "" }

// query is a request to a node or a call of the operator's program, with a regular expression for
// the body of the response. The tables below repeat its keys, because package spec lists only the
// direct fields of a table.
type query struct {
	Request string `toml:"request,omitempty"`
	Call    string `toml:"call,omitempty"`
	Match   string `toml:"match,omitempty"`
}

// operationKeys is an entry of [operations]: see simtest.Operation.
type operationKeys struct {
	Request string `toml:"request,omitempty"`
	Call    string `toml:"call,omitempty"`
	Match   string `toml:"match,omitempty"`
	// Already matches the responses, of any status, which say that the operation was done before.
	Already        string `toml:"already,omitempty"`
	Via            string `toml:"via,omitempty"`
	After          string `toml:"after,omitempty"`
	MustSucceed    bool   `toml:"must-succeed,omitempty"`
	MustTakeEffect bool   `toml:"must-take-effect,omitempty"`
	StartFirst     bool   `toml:"start-first,omitempty"`
}

// roleKeys is an entry of [roles]. A node has the role once it writes a line that matches Log, or
// while the query succeeds for it.
type roleKeys struct {
	Request string `toml:"request,omitempty"`
	Call    string `toml:"call,omitempty"`
	Match   string `toml:"match,omitempty"`
	Log     string `toml:"log,omitempty"`
}

// replicaKeys is the table [replicas]: see simtest.Replicas.
type replicaKeys struct {
	Request   string        `toml:"request,omitempty"`
	Call      string        `toml:"call,omitempty"`
	Match     string        `toml:"match,omitempty"`
	Every     spec.Duration `toml:"every,omitzero"`
	Copies    int           `toml:"copies,omitzero"`
	FinalRead query         `toml:"final-read,omitempty"`
}

// defaultStateMatch matches the lines that begin with a position and a digest.
const defaultStateMatch = `(?m)^(?P<position>\d+)[ \t]+(?P<digest>\S+)`

func (k operationKeys) query() query { return query{k.Request, k.Call, k.Match} }
func (k roleKeys) query() query      { return query{k.Request, k.Call, k.Match} }
func (k replicaKeys) query() query {
	return query{k.Request, k.Call, cmp.Or(k.Match, defaultStateMatch)}
}

// operatorSection has the tables of a scenario that describe its operator. It implements spec.Section.
type operatorSection struct {
	Operator   operatorKeys             `toml:"operator,omitempty" effect:"event"`
	Operations map[string]operationKeys `toml:"operations,omitempty" effect:"event"`
	Lookups    map[string]query         `toml:"lookups,omitempty" effect:"event"`
	Roles      map[string]roleKeys      `toml:"roles,omitempty" effect:"event"`
	Replicas   *replicaKeys             `toml:"replicas,omitempty" effect:"event"`
}

// isUsed reports whether the operator has anything to do.
func (c *operatorSection) isUsed() bool {
	return len(c.Operations)+len(c.Roles) > 0 || c.Replicas != nil
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// Complete implements spec.Section.
func (c *operatorSection) Complete(s *spec.Scenario, given spec.Given) {
	if !c.isUsed() {
		return
	}
	family := nemesis.Operations.String()
	if len(c.Operations) > 0 && !given("faults", "families") && !slices.Contains(s.Faults.Families, family) {
		s.Faults.Families = append(s.Faults.Families, family)
	}
	own, k := spec.SectionOf[programSection](s), &c.Operator
	programs, _ := own.programs()
	client := own.requests()
	if len(programs) == 0 {
		return
	}
	hasPorts := slices.IndexFunc(programs, func(p *Program) bool { return len(p.Ports) > 0 })
	clientsTarget := cmp.Or(client.Program, programs[max(hasPorts, 0)].Name)
	k.Program = cmp.Or(k.Program, clientsTarget)
	if k.Program == clientsTarget {
		k.Protocol, k.Port = cmp.Or(k.Protocol, client.Protocol), cmp.Or(k.Port, client.Port)
	}
	for _, p := range programs {
		if p.Name == k.Program && len(p.Ports) > 0 {
			k.Port = cmp.Or(k.Port, p.Ports[0])
		}
	}
}

// AssignNodes implements spec.Section.
func (c *operatorSection) AssignNodes(t *nemesis.Topology) {
	if len(c.Operations) == 0 { // a test in Go may have set System.Operator
		return
	}
	t.Operations = nil
	for _, name := range sortedKeys(c.Operations) {
		k := c.Operations[name]
		t.Operations = append(t.Operations, nemesis.Operation{Name: name, After: k.After, Program: c.Operator.Program, Automatic: k.query() == query{}})
	}
}

// WarnOfUnusedKeys implements spec.Section.
func (c *operatorSection) WarnOfUnusedKeys(s *spec.Scenario, _ spec.Given) {
	if !c.isUsed() && !reflect.ValueOf(c.Operator).IsZero() {
		s.Warn("[operator] has no effect without [operations], [roles] or [replicas]")
	}
	for _, name := range sortedKeys(c.Lookups) {
		uses := func(op string) bool { return c.Operations[op].query().uses(name) }
		if !slices.ContainsFunc(sortedKeys(c.Operations), uses) {
			s.Warn("lookups.%s has no effect: no operation has {%[1]s}", name)
		}
	}
	programs, _ := spec.SectionOf[programSection](s).programs()
	for _, p := range programs {
		if len(p.JoinArgs) > 0 && len(s.Places().Spares) == 0 && s.Vary.Choices == nil {
			s.Warn("program.join-args has no effect: the topology has no spares")
		}
	}
}

// uses reports whether the query has the placeholder of a name.
func (q query) uses(name string) bool {
	return strings.Contains(q.Request+q.Call+q.Match, "{"+name+"}")
}

// roleProbes returns the probes by which nodes announce their roles.
func (c *operatorSection) roleProbes() (all []env.Probe) {
	for _, name := range sortedKeys(c.Roles) {
		all = append(all, env.Probe(env.RolePrefix+name))
	}
	return all
}

// Validate implements spec.Section.
func (c *operatorSection) Validate(s *spec.Scenario) (toml.Key, error) {
	if !c.isUsed() {
		return nil, nil
	}
	if err := c.validateOperator(s); err != nil {
		return toml.Key{"operator"}, fmt.Errorf("[operator]: %w", err)
	}
	for _, table := range []struct {
		name     string
		entries  []string
		validate func(name string) error
	}{
		{"lookups", sortedKeys(c.Lookups), c.validateLookup},
		{"roles", sortedKeys(c.Roles), c.validateRole},
		{"operations", sortedKeys(c.Operations), c.validateOperation},
	} {
		for _, name := range table.entries {
			if err := table.validate(name); err != nil {
				return toml.Key{table.name, name}, fmt.Errorf("%s.%s: %w", table.name, name, err)
			}
		}
	}
	if err := c.validateReplicas(); err != nil {
		return toml.Key{"replicas"}, fmt.Errorf("[replicas]: %w", err)
	}
	name, err := c.operator().Validate(c.roleProbes())
	if name == "" {
		return toml.Key{"replicas"}, err
	}
	return toml.Key{"operations", name}, err
}

func (c *operatorSection) validateOperator(s *spec.Scenario) error {
	programs, _ := spec.SectionOf[programSection](s).programs()
	switch k := c.Operator; {
	case !slices.ContainsFunc(programs, func(p *Program) bool { return p.Name == k.Program }):
		return fmt.Errorf("program = %q: use the name of a [[program]]", k.Program)
	case checkProtocol(k.Protocol) != nil:
		return checkProtocol(k.Protocol)
	case k.Timeout < 0:
		return errors.New("timeout must not be negative")
	case k.hasProgram() != (k.Listen != 0):
		return errors.New("a program that answers calls needs both package or module, and the port in listen")
	case !k.hasProgram() && len(k.Args)+len(k.Env)+len(k.Tags) > 0:
		return errors.New("args, env and tags are for a program that answers calls: set package, or remove them")
	}
	return nil
}

var (
	// placeholder matches {node} and the like, but neither JSON nor the {2} of a regular expression.
	placeholder = regexp.MustCompile(`\{([a-z][a-z0-9-]*)\}`)
	httpRequest = regexp.MustCompile(`^[A-Z]+ /`)
)

// nodePlaceholders returns the names of the placeholders that every query may have.
func nodePlaceholders() []string { return []string{"node", "address", "number", "via"} }

// validateQuery checks a query that may use the named lookups, and returns its compiled Match.
func (c *operatorSection) validateQuery(q query, lookups ...string) (*regexp.Regexp, error) {
	protocol := cmp.Or(c.Operator.Protocol, protocolHTTP)
	if q.Call != "" {
		protocol = protocolHTTP
	}
	switch {
	case (q.Request == "") == (q.Call == ""):
		return nil, errors.New("set either request, which goes to a node, or call, which goes to the program in [operator]")
	case q.Call != "" && !c.Operator.hasProgram():
		return nil, errors.New("a call needs a program: set package and listen in [operator]")
	case q.Request != "" && c.Operator.Port == 0:
		return nil, errors.New("a request needs a port: set ports in [program], or port in [operator]")
	case protocol == protocolHTTP && !httpRequest.MatchString(q.Request+q.Call):
		return nil, fmt.Errorf(`%q: write a method, a path and an optional body, such as "POST /snapshot"`, q.Request+q.Call)
	case protocol == protocolLine && q.Match == "":
		return nil, errors.New("a line has no status: set match to what a successful response contains")
	}
	if err := checkRequest(protocol, q.Request); err != nil {
		return nil, err
	}
	if err := checkBlocks(q.Request+q.Call, nil, func(string) bool { return true }); err != nil {
		return nil, err
	}
	known := append(nodePlaceholders(), lookups...)
	for _, m := range placeholder.FindAllStringSubmatch(q.Request+q.Call+q.Match, -1) {
		if !slices.Contains(known, m[1]) {
			return nil, fmt.Errorf("unknown placeholder %s: use {%s}", m[0], strings.Join(known, "}, {"))
		}
	}
	match, err := regexp.Compile(q.Match)
	if err != nil {
		return nil, fmt.Errorf("match: %w", err)
	}
	return match, nil
}

func (c *operatorSection) validateLookup(name string) error {
	if !programName.MatchString(name) || slices.Contains(nodePlaceholders(), name) {
		return fmt.Errorf("use a name of lower-case letters, digits and dashes, other than %s", strings.Join(nodePlaceholders(), ", "))
	}
	match, err := c.validateQuery(c.Lookups[name])
	if err == nil && match.NumSubexp() != 1 {
		return errors.New("match: put the part that is the value in parentheses, and nothing else")
	}
	return err
}

func (c *operatorSection) validateRole(name string) (err error) {
	switch k := c.Roles[name]; {
	case !programName.MatchString(name) || name == "others" || name == "range":
		err = errors.New("use a name of lower-case letters, digits and dashes, other than others and range")
	case (k.Log == "") == (k.query() == query{}):
		err = errors.New("set one of log, request and call")
	case k.Log != "":
		_, err = regexp.Compile(k.Log)
	default:
		_, err = c.validateQuery(k.query())
	}
	return err
}

func (c *operatorSection) validateOperation(name string) error {
	k := c.Operations[name]
	if k.StartFirst && k.query() == (query{}) && k.Already == "" {
		return nil
	}
	if _, err := regexp.Compile(k.Already); err != nil {
		return fmt.Errorf("already: %w", err)
	}
	_, err := c.validateQuery(k.query(), sortedKeys(c.Lookups)...)
	return err
}

func (c *operatorSection) validateReplicas() error {
	if c.Replicas == nil {
		return nil
	}
	match, err := c.validateQuery(c.Replicas.query())
	if err != nil {
		return err
	}
	isUnknown := func(name string) bool {
		return !slices.Contains([]string{"", "position", "digest", "group", "epoch"}, name)
	}
	if match.SubexpIndex("position") < 0 || match.SubexpIndex("digest") < 0 || slices.ContainsFunc(match.SubexpNames(), isUnknown) {
		return errors.New("match needs the groups (?P<position>...) and (?P<digest>...), and may also name group and epoch")
	}
	switch read := c.Replicas.FinalRead; {
	case read.Request != "":
		return errors.New("final-read takes a call, whose program records what it reads: the read of [client] is sent to each member without it")
	case read != query{}:
		_, err = c.validateQuery(read)
	}
	return err
}
