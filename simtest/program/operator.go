package program

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// defaultOperatorTimeout is that of a client's request.
const defaultOperatorTimeout = 2 * time.Second

// operator returns the operator that sends the section's queries.
func (c *operatorSection) operator() *simtest.Operator {
	o := &simtest.Operator{Program: c.Operator.Program}
	for _, name := range sortedKeys(c.Operations) {
		k := c.Operations[name]
		op := simtest.Operation{Name: name, Via: k.Via, After: k.After, MustSucceed: k.MustSucceed, MustTakeEffect: k.MustTakeEffect, StartFirst: k.StartFirst}
		if k.query() != (query{}) {
			op.Do = func(t env.Task, client *simtest.Client, node, via string) error {
				return c.exchange(t, client, node, via).operate(k)
			}
		}
		o.Operations = append(o.Operations, op)
	}
	k := c.Replicas
	if k == nil {
		return o
	}
	o.Replicas = &simtest.Replicas{Every: time.Duration(k.Every), Copies: k.Copies}
	o.Replicas.State = func(t env.Task, client *simtest.Client, node string) ([]simtest.ReplicaState, error) {
		return c.exchange(t, client, node, node).states(k.query())
	}
	if k.FinalRead != (query{}) {
		o.Replicas.Read = func(t env.Task, client *simtest.Client, node string) error {
			_, err := c.exchange(t, client, node, node).expect(k.FinalRead)
			return err
		}
	}
	return o
}

// addTo adds the section's operator, if any, to a system. It makes the name of the operator's
// program absolute.
func (c *operatorSection) addTo(s *simtest.System, folder string) error {
	prepareRun, configure := s.PrepareRun, s.Configure
	s.PrepareRun = func(setup *harness.Setup) error {
		if drawn := spec.SectionOf[*operatorSection](setup.Scenario); !reflect.DeepEqual(drawn, c) {
			return errors.New("[operator], [operations], [lookups], [roles] and [replicas] must be the same for all runs of a file: do not vary them")
		}
		return prepareRun(setup)
	}
	if !c.isUsed() {
		return nil
	}
	s.Configure = func(w *world.World, sc *spec.Scenario) []string {
		world.SharedIn(w, loggedRolesKey, c.loggedRoles)
		return configure(w, sc)
	}
	s.Operator, s.Probes = c.operator(), append(s.Probes, c.roleProbes()...)
	runProgram, err := c.addProgram(s, folder)
	s.Operator.Run = func(t env.Task, client *simtest.Client) error {
		c.pollRoles(client)
		if runProgram == nil {
			return nil
		}
		err := runProgram(t, client)
		world.ReportGuestFailure(client, "the program in [operator] exited: it must answer calls until the run ends", "")
		return err
	}
	return err
}

// addProgram has the system build the program that answers calls. It returns the function that runs
// it, or nil if there is none.
func (c *operatorSection) addProgram(s *simtest.System, folder string) (func(env.Task, *simtest.Client) error, error) {
	k := &c.Operator
	if !k.hasProgram() {
		return nil, nil
	}
	program := &Requests{Module: k.Module, Package: k.Package, Tags: k.Tags, Args: k.Args, Env: k.Env}
	run, err := programClient(program, folder, s)
	if err != nil {
		return nil, fmt.Errorf("[operator]: %w", err)
	}
	k.Module, k.Package = program.Module, program.Package
	inputs := s.Inputs
	s.Inputs = func() ([]string, error) {
		others, err := inputs()
		own, errOwn := parts{}.modules(program)
		return append(others, own...), errors.Join(err, errOwn)
	}
	return run, nil
}

// exchange sends the queries of one task about one node.
type exchange struct {
	*operatorSection
	task      env.Task
	client    *simtest.Client
	node, via string
	values    map[string]string // of the placeholders
	timeout   time.Duration     // of each query
}

func (c *operatorSection) exchange(t env.Task, client *simtest.Client, node, via string) *exchange {
	timeout := cmp.Or(time.Duration(c.Operator.Timeout), defaultOperatorTimeout)
	return &exchange{operatorSection: c, task: t, client: client, node: node, via: via, timeout: timeout, values: map[string]string{
		"node": node, "via": via, "address": hosts(client).Address(node).String(), "number": strconv.Itoa(numberOf(client, c.Operator.Program, node)),
	}}
}

// fill replaces the placeholders of a text by their quoted values.
func (x *exchange) fill(text string, quote func(string) string) string {
	return placeholder.ReplaceAllStringFunc(text, func(name string) string { return quote(x.values[strings.Trim(name, "{}")]) })
}

// matcher returns the regular expression of a query. A run compiles each only once.
func (x *exchange) matcher(q query) (*regexp.Regexp, error) {
	compiled := world.Shared(x.client, "matchers", func() map[string]*regexp.Regexp { return map[string]*regexp.Regexp{} })
	pattern := x.fill(q.Match, regexp.QuoteMeta)
	var err error
	if compiled[pattern] == nil {
		compiled[pattern], err = regexp.Compile(pattern)
	}
	return compiled[pattern], err
}

// send returns the body of the response to a query. A failure status is an error, but has a body too.
func (x *exchange) send(q query) (body string, err error) {
	k := x.Operator
	host, port, protocol := x.via, k.Port, k.Protocol
	if q.Call != "" {
		host, port, protocol = world.OperatorName, k.Listen, "http"
	}
	conns := NewConns(x.task, x.client, x.timeout)
	defer conns.closeIdle()
	request := x.fill(fillBlocks(x.client, k.Program, x.node, q.Request+q.Call), strings.Clone)
	status, body, err := conns.send(protocol, host, port, request)
	if err == nil && status >= 300 {
		err = statusError(protocol, status, body)
	}
	return body, err
}

// expect is like send, but the response must also match.
func (x *exchange) expect(q query) (body string, err error) {
	match, err := x.matcher(q)
	if err != nil {
		return "", err
	}
	body, err = x.send(q)
	if err == nil && !match.MatchString(body) {
		err = noMatch(body)
	}
	return body, err
}

var errNoMatch = errors.New("match finds nothing in the response")

func noMatch(body string) error { return fmt.Errorf("%w %q", errNoMatch, firstLine(body)) }

// operate makes one attempt at an operation, after the lookups that it uses. A final attempt may
// take all the time by which it is judged.
func (x *exchange) operate(k operationKeys) error {
	for _, name := range sortedKeys(x.Lookups) {
		if !k.query().uses(name) {
			continue
		}
		if err := x.lookUp(name); err != nil {
			return fmt.Errorf("lookup of {%s}: %w", name, err)
		}
	}
	if k.MustSucceed {
		x.timeout = max(x.timeout, x.client.TimeLeft())
	}
	body, err := x.expect(k.query())
	if k.Already != "" && body != "" && regexp.MustCompile(k.Already).MatchString(body) {
		return nil
	}
	return err
}

// lookUp sets the value of a lookup. If the response lacks it, the node's previous value applies:
// the retry of a removal needs the ID of a member that may be gone.
func (x *exchange) lookUp(name string) error {
	previous := world.Shared(x.client, "lookups of "+x.node, func() map[string]string { return map[string]string{} })
	q := x.Lookups[name]
	body, err := x.expect(q)
	switch {
	case err == nil:
		match, _ := x.matcher(q) // expect has compiled it
		previous[name] = match.FindStringSubmatch(body)[1]
	case !errors.Is(err, errNoMatch) || previous[name] == "":
		return err
	}
	x.values[name] = previous[name]
	return nil
}

// states returns a state for each match in the response. A node that holds none of several groups
// has no match.
func (x *exchange) states(q query) (all []simtest.ReplicaState, err error) {
	match, err := x.matcher(q)
	if err != nil {
		return nil, err
	}
	body, err := x.send(q)
	if err != nil {
		return nil, err
	}
	for _, m := range match.FindAllStringSubmatch(body, -1) {
		part := func(name string) string {
			if i := match.SubexpIndex(name); i >= 0 {
				return m[i]
			}
			return ""
		}
		position, err := strconv.ParseUint(part("position"), 10, 64)
		if err != nil || part("digest") == "" {
			return nil, fmt.Errorf("%q lacks a decimal position or a digest", firstLine(m[0]))
		}
		all = append(all, simtest.ReplicaState{Group: part("group"), Position: position, Epoch: part("epoch"), Digest: part("digest")})
	}
	if len(all) == 0 && match.SubexpIndex("group") < 0 && x.Replicas.Copies == 0 {
		return nil, noMatch(body)
	}
	return all, nil
}

// loggedRolesKey is the name under which the programs of a world share their []loggedRole.
const loggedRolesKey = "logged roles"

// loggedRole is a role that a node announces by a line of its output.
type loggedRole struct {
	line  *regexp.Regexp
	probe env.Probe
}

func (c *operatorSection) loggedRoles() (all []loggedRole) {
	for _, name := range sortedKeys(c.Roles) {
		if pattern := c.Roles[name].Log; pattern != "" {
			all = append(all, loggedRole{regexp.MustCompile(pattern), env.Probe(env.RolePrefix + name)})
		}
	}
	return all
}

// pollRoles starts a task for each node and each role that has a query.
func (c *operatorSection) pollRoles(client *simtest.Client) {
	every := simtest.DefaultPollInterval
	if c.Replicas != nil {
		every = cmp.Or(time.Duration(c.Replicas.Every), every)
	}
	for _, role := range sortedKeys(c.Roles) {
		if c.Roles[role].Log != "" {
			continue
		}
		claims := map[string]bool{} // by node; looked up only
		for _, node := range names(world.Topology(client).All()) {
			client.Go("role", func(t env.Task) {
				for t.Sleep(every) == nil {
					c.exchange(t, client, node, node).pollRole(role, claims)
				}
			})
		}
	}
}

// pollRole asks the node whether it has a role. A deposed leader may still claim it, so an old
// claim counts only once the present holder has dropped its own.
func (x *exchange) pollRole(role string, claims map[string]bool) {
	if !slices.Contains(world.Members(x.client, x.Operator.Program), x.node) {
		claims[x.node] = false
		return
	}
	_, err := x.expect(x.Roles[role].query())
	isNew := !claims[x.node]
	claims[x.node] = err == nil
	if err == nil && (isNew || !claims[world.RoleHolder(x.client, role)]) {
		world.AnnounceRole(x.client, x.node, role)
	}
}
