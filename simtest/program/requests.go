package program

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// Requests is what clients do: they read and write keys of a store, by requests in which {key} and {value} stand for what is asked
// for. Instead, a program of the user's can be the client: then Module or Package is set.
type Requests struct {
	// Read and Write are requests: over HTTP a method, a path and a body ("PUT /{key} {value}"), else a line or a command.
	Read  string `toml:"read,omitempty"`
	Write string `toml:"write,omitempty"`
	// Swap is a request that writes {value} only if the key's value is {expect}; "": clients make none. Swapped is a regular expression which
	// the answer matches only if it wrote; "": HTTP status 409 or 412 says that it did not.
	Swap    string `toml:"swap,omitempty"`
	Swapped string `toml:"swapped,omitempty"`
	// Written is a regular expression for the lines that acknowledge a write in the line protocol; "": those
	// that begin with OK. After any other line, the outcome of the write is unknown.
	Written string `toml:"written,omitempty" effect:"event"`
	// NoEffect is a regular expression for the responses that guarantee that a request has not
	// taken effect and never will. It is matched against "STATUS BODY" for HTTP, else the line or the reply.
	NoEffect string `toml:"no-effect,omitempty" effect:"event"`
	// Absent is a regular expression, matched like NoEffect, for the errors with which a read says that
	// its key does not exist.
	Absent string `toml:"absent,omitempty" effect:"event"`
	// Program is the name of the [[program]] that gets the requests; "": the first that has ports,
	// and the others with the same package and first port.
	Program string `toml:"program,omitempty"`
	// Protocol is http, line or redis; "": http. Port is where they go; 0: the first of the program's.
	Protocol string `toml:"protocol,omitempty"`
	Port     uint16 `toml:"port,omitzero"`
	// Value is a regular expression that finds the value in the answer to a read, as its first group; "": the whole answer. An answer in
	// which it finds nothing, and HTTP status 404, say that the key is absent.
	Value string `toml:"value,omitempty"`
	// Revision is a regular expression whose group finds a positive number in a response: the
	// position of a write in the store's order, or that of the last write which a read could see.
	// Checkers use it as the timestamp. The responses to reads need not have one.
	Revision string `toml:"revision,omitempty"`
	// Encoding is base64 if keys and values are written so; "": as they are.
	Encoding string `toml:"encoding,omitempty"`
	Keys     int    `toml:"keys,omitzero"`                    // 0: 3
	Think    string `toml:"think,omitempty"`                  // time between two requests of a client, on average; "": 50ms
	Timeout  string `toml:"timeout,omitempty" effect:"limit"` // of a request; "": 2s

	Module  string   `toml:"module,omitempty"`
	Package string   `toml:"package,omitempty"`
	Tags    string   `toml:"tags,omitempty"`
	Args    []string `toml:"args,omitempty"`
	Env     []string `toml:"env,omitempty"`
	// Stagger bounds the delay before a client program starts, and the offset of its clock. The default
	// is defaultStagger, except in a stored run.
	Stagger spec.Duration `toml:"stagger,omitzero"`
}

const defaultStagger = spec.Duration(10 * time.Millisecond)

// complete fills in the defaults.
func (r *Requests) complete(s *spec.Scenario, given spec.Given) {
	if (r.Module != "" || r.Package != "") && s.Seed == 0 && !given("client", "stagger") {
		r.Stagger = defaultStagger
	}
}

const maxKeys = 1_000_000

// warnOfUnusedKeys warns of the keys of [client] that belong to the other kind of client.
func (r *Requests) warnOfUnusedKeys(s *spec.Scenario) {
	isProgram := r.Module != "" || r.Package != ""
	for _, k := range s.ChangedKeys() {
		name, ok := strings.CutPrefix(k.Name(), "client.")
		forProgram := slices.Contains([]string{"module", "package", "tags", "args", "env", "stagger"}, name)
		switch {
		case !ok, forProgram == isProgram:
		case isProgram:
			s.Warn("%s has no effect: a client program makes its own requests", k.Name())
		default:
			s.Warn("%s has no effect without a client program", k.Name())
		}
	}
}

func (r *Requests) speaksHTTP() bool {
	return r.Protocol != protocolLine && r.Protocol != protocolRedis
}

// client returns what the clients of the system run.
func (r *Requests) client(all parts, folder string, s *simtest.System) (func(env.Task, *simtest.Client) error, error) {
	if r.Module != "" || r.Package != "" {
		if r.Read != "" || r.Write != "" || r.NoEffect != "" || r.Revision != "" || r.Program != "" {
			return nil, errors.New("a client program makes its own requests: remove read, write, no-effect, revision and program")
		}
		return programClient(r, folder, s)
	}
	of, err := all.target(r.Program)
	if err != nil {
		return nil, err
	}
	u := &user{Requests: r, program: of, parts: all}
	switch {
	case r.Read == "" || r.Write == "":
		return nil, errors.New(`set read = "GET /{key}" and write = "PUT /{key} {value}", or name a client program; for a run without clients, remove [client] and the clients of [topology]`)
	case !strings.Contains(r.Write, "{value}"):
		return nil, fmt.Errorf("write = %q has no {value}", r.Write)
	case r.Swap != "" && !(strings.Contains(r.Swap, "{value}") && strings.Contains(r.Swap, "{expect}")):
		return nil, fmt.Errorf("swap = %q: it needs both {expect} and {value}", r.Swap)
	case r.Swapped != "" && r.Swap == "", r.Swap != "" && r.Swapped == "" && !r.speaksHTTP():
		return nil, errors.New("swap and swapped must be set together: swapped matches the response of a successful swap")
	case r.Keys < 0 || r.Keys > maxKeys:
		return nil, fmt.Errorf("%d keys: use 1 to %d", r.Keys, maxKeys)
	case r.Port == 0 && len(of.spec.Ports) == 0:
		return nil, errors.New("the clients need a port: set ports = [8080] in [program]")
	case !slices.Contains([]string{"", "base64"}, r.Encoding):
		return nil, fmt.Errorf("encoding %q: use base64, or leave it out", r.Encoding)
	}
	if err := cmp.Or(checkProtocol(r.Protocol), checkRequest(r.Protocol, r.Read), checkRequest(r.Protocol, r.Write), checkRequest(r.Protocol, r.Swap)); err != nil {
		return nil, err
	}
	if u.port = r.Port; u.port == 0 {
		u.port = of.spec.Ports[0]
	}
	if u.keys = r.Keys; u.keys == 0 {
		u.keys = 3
	}
	if u.value, err = regexp.Compile(r.Value); err != nil {
		return nil, fmt.Errorf("value: %w", err)
	}
	if u.swapped, err = regexp.Compile(r.Swapped); err != nil {
		return nil, fmt.Errorf("swapped: %w", err)
	}
	if r.Written != "" && r.Protocol != protocolLine {
		return nil, errors.New(`written applies only to protocol = "line": the other protocols have a status`)
	}
	if u.written, err = regexp.Compile(cmp.Or(r.Written, `^\+?(?i:ok)\b`)); err != nil {
		return nil, fmt.Errorf("written: %w", err)
	}
	if u.noEffect, err = regexp.Compile(r.NoEffect); err != nil {
		return nil, fmt.Errorf("no-effect: %w", err)
	}
	if u.absent, err = regexp.Compile(r.Absent); err != nil {
		return nil, fmt.Errorf("absent: %w", err)
	}
	if r.Value != "" && u.value.NumSubexp() != 1 {
		return nil, fmt.Errorf("value = %q: put the part that is the value in parentheses, and nothing else", r.Value)
	}
	if u.revision, err = regexp.Compile(r.Revision); err != nil {
		return nil, fmt.Errorf("revision: %w", err)
	}
	if r.Revision != "" && u.revision.NumSubexp() != 1 {
		return nil, fmt.Errorf("revision = %q: put the part that is the number in parentheses, and nothing else", r.Revision)
	}
	for _, t := range []struct {
		text, otherwise string
		to              *time.Duration
	}{{r.Think, "50ms", &u.think}, {r.Timeout, "2s", &u.timeout}} {
		if t.text == "" {
			t.text = t.otherwise
		}
		if *t.to, err = time.ParseDuration(t.text); err != nil || *t.to <= 0 {
			return nil, fmt.Errorf("the time %q: use one with its unit, such as 50ms", t.text)
		}
	}
	u.addFinalRequests(s)
	return u.run, nil
}

// addFinalRequests has the system probe its keys and read its replicas with the user's requests.
func (u *user) addFinalRequests(s *simtest.System) {
	s.Probe = u.probe
	if s.Operator == nil || s.Operator.Replicas == nil {
		return
	}
	if r := s.Operator.Replicas; r.Read == nil && s.Operator.Program == u.program.spec.Name {
		r.Read = u.readAll
	}
}

// user reads and writes registers.
type user struct {
	*Requests
	program            *process
	parts              parts
	port               uint16
	keys               int
	value, swapped     *regexp.Regexp
	absent, written    *regexp.Regexp
	noEffect, revision *regexp.Regexp
	think, timeout     time.Duration
}

func (u *user) run(t env.Task, c *simtest.Client) error {
	rng, conns := c.Rand("client"), NewConns(t, c, u.timeout)
	awaitReady(t, c, u.parts.programs(), u.Protocol)
	known := map[string]history.Value{} // the last values that this client saw, for its swaps
	for !c.Done() {
		nodes := u.nodes(c)
		node, do := nodes[rng.IntN(len(nodes))], history.Action{F: history.Read, Key: fmt.Sprintf("k%d", rng.IntN(u.keys))}
		if rng.IntN(2) == 0 {
			do.F, do.Arg = history.Write, uniqueValue(c)
			if _, is := known[do.Key].Int(); is && u.Swap != "" && rng.IntN(2) == 0 {
				do.F, do.Expect = history.CAS, known[do.Key]
			}
		}
		if key, due := u.takeOnceKey(c); due {
			u.writeOnce(c, conns, node, key)
		} else if value, err := u.perform(c, conns, node, do); err == nil {
			known[do.Key] = value
		}
		if err := t.Sleep(time.Duration(rng.Int64N(int64(2 * u.think)))); err != nil {
			return err
		}
	}
	return nil
}

// nodes returns the nodes that get requests. Only an operator notifies the clients of new members.
func (u *user) nodes(c *simtest.Client) (all []string) {
	for _, p := range u.parts.programs() {
		if !u.sendsTo(p) {
			continue
		}
		if members := world.Members(c, p.Name); world.HasOperator(c) && len(members) > 0 {
			all = append(all, members...)
		} else {
			all = append(all, nodesOf(c.Env, p.Name)...)
		}
	}
	return all
}

// sendsTo reports whether the nodes of a program get requests. Unless the scenario names one program,
// tables with the same package and first port count as one cluster.
func (u *user) sendsTo(p *Program) bool {
	target := u.program.spec
	if p.Name == target.Name {
		return true
	}
	sameBuild := p.Package == target.Package && p.Module == target.Module
	samePort := len(p.Ports) > 0 && len(target.Ports) > 0 && p.Ports[0] == target.Ports[0]
	return u.Program == "" && sameBuild && samePort
}

// usedKeys returns the set of the keys that the clients of a run have requested, apart from those
// that are written only once.
func usedKeys(c *simtest.Client) map[string]bool {
	return world.Shared(c.Env, "keys used", func() map[string]bool { return map[string]bool{} })
}

// readAll reads each key that was used through one node.
func (u *user) readAll(t env.Task, c *simtest.Client, node string) error {
	conns := NewConns(t, c, u.timeout)
	defer conns.closeIdle()
	for _, key := range sortedKeys(usedKeys(c)) {
		if _, err := u.perform(c, conns, node, history.Action{F: history.Read, Key: key}); err != nil {
			return err
		}
	}
	return nil
}

// probe reads a key and then writes it. The read comes first, so that it can show a lost write. A key
// that is written only once is only read.
func (u *user) probe(t env.Task, c *simtest.Client, key string) error {
	type prober struct {
		conns *Conns
		next  int // the node to ask; it changes after a failure
	}
	p := world.Shared(c.Env, "prober "+c.Name(), func() *prober { return &prober{conns: NewConns(t, c, u.timeout)} })
	nodes := u.nodes(c)
	var err error
	if _, isOnce := onceKeysOf(c).acknowledged[key]; isOnce {
		err = u.readBack(t, c, p.conns, slices.Concat(nodes[p.next%len(nodes):], nodes[:p.next%len(nodes)]), key)
	} else {
		err = u.readAndWrite(c, p.conns, nodes[p.next%len(nodes)], key)
	}
	if err != nil {
		p.next++
	}
	return err
}

func (u *user) readAndWrite(c *simtest.Client, conns *Conns, node, key string) error {
	_, err := u.perform(c, conns, node, history.Action{F: history.Read, Key: key})
	if err == nil {
		_, err = u.perform(c, conns, node, history.Action{F: history.Write, Key: key, Arg: uniqueValue(c)})
	}
	return err
}

// uniqueValue returns a value that no client of the run has written.
func uniqueValue(c *simtest.Client) history.Value {
	last := world.Shared(c.Env, "values written", func() *int64 { return new(int64) })
	*last++
	return history.Int(*last)
}

// perform sends one operation and records it. It returns the value that was read or written.
func (u *user) perform(c *simtest.Client, conns *Conns, node string, do history.Action) (history.Value, error) {
	if _, isOnce := onceKeysOf(c).acknowledged[do.Key]; !isOnce {
		usedKeys(c)[do.Key] = true
	}
	op := c.Begin(node, do)
	result, err := u.ask(conns, node, do, &op.TS)
	if errors.Is(err, errRejectedNotFound) {
		monitorOf(c.Env).remark(checker.AmbiguousFailure, run.Doubt{Name: "ignored 404",
			Text: "no-effect made reads with status 404 count as failed, so a lost key may go unnoticed; make it match only other responses"})
	}
	if reply, ok := errors.AsType[*unknownReplyError](err); ok && (reply.f == history.Write && u.Written == "" || reply.f == history.CAS && u.NoEffect == "") {
		monitorOf(c.Env).noteUnknownReply(reply)
	}
	var corrupt *corruptValueError
	switch {
	case errors.As(err, &corrupt):
		op.Actions[0].Result, op.Text = history.Int(neverWritten), err.Error()
		c.OK(op)
	case err == nil && do.F == history.Read:
		op.Actions[0].Result = result
		c.OK(op)
	case err == nil:
		result = do.Arg
		c.OK(op)
	case do.F == history.Read || errors.Is(err, env.ErrRefused) || errors.Is(err, errNotSwapped) || errors.Is(err, errNoEffect):
		c.Failed(op, err)
	default:
		c.Unknown(op, err)
	}
	return result, err
}

// neverWritten stands for a corrupt value in the history. Clients write only positive numbers.
const neverWritten = -1

// corruptValueError is a successful response to a read whose value no client can have written.
type corruptValueError struct{ text string }

func (e *corruptValueError) Error() string {
	return fmt.Sprintf("the response held %q, recorded as %d; if that is not a value, set value or no-effect in [client]", firstLine(e.text), neverWritten)
}

// errNoEffect marks a response that matches Requests.NoEffect.
var errNoEffect = errors.New("rejected")

// errRejectedNotFound is errNoEffect for a read whose status would otherwise mean that the key is absent.
var errRejectedNotFound = fmt.Errorf("%w", errNoEffect)

// rejection returns an error if no-effect applies to a response. notFound is set for a read with
// status 404. A pattern for a class of statuses, such as ^4, does not apply to that: the read had no
// effect, but it has observed that the key is absent.
func (u *user) rejection(response string, notFound bool) error {
	switch {
	case u.NoEffect == "" || !u.noEffect.MatchString(response):
		return nil
	case !notFound:
		return fmt.Errorf("%w: %s", errNoEffect, firstLine(response))
	case u.noEffect.MatchString("404 ") && !strings.Contains(u.NoEffect, "404"):
		return nil
	}
	return fmt.Errorf("%w: %s", errRejectedNotFound, firstLine(response))
}

// errNotSwapped is the answer to a swap that found another value.
var errNotSwapped = errors.New(history.ConditionFailed)

// ask sends a request, and returns what a read found. It stores the revision of the response in ts.
func (u *user) ask(conns *Conns, node string, do history.Action, ts *history.Timestamp) (history.Value, error) {
	request := map[history.F]string{history.Read: u.Read, history.Write: u.Write, history.CAS: u.Swap}[do.F]
	var fields []string
	for _, f := range [][2]string{{"{key}", do.Key}, {"{value}", number(do.Arg)}, {"{expect}", number(do.Expect)}} {
		if u.Encoding == "base64" {
			f[1] = base64.StdEncoding.EncodeToString([]byte(f[1]))
		}
		fields = append(fields, f[0], f[1])
	}
	request = strings.NewReplacer(fields...).Replace(request)
	status, answer, err := conns.send(u.Protocol, node, u.port, request)
	response := answer
	if u.speaksHTTP() {
		response = strconv.Itoa(status) + " " + answer
	}
	if err == nil && do.F == history.Read && u.Absent != "" && u.absent.MatchString(response) {
		return history.NoKey(), nil
	}
	isNil := u.Protocol == protocolRedis && status == redisNil
	if err == nil && !isNil {
		err = u.rejection(response, do.F == history.Read && status == 404)
	}
	switch {
	case err != nil:
		return history.Value{}, err
	case do.F == history.CAS && (isNil || u.Swapped == "" && (status == 409 || status == 412)):
		return history.Value{}, errNotSwapped
	case status >= 300 && (status != 404 || do.F != history.Read):
		return history.Value{}, statusError(u.Protocol, status, answer)
	case u.Protocol == protocolLine && !u.acknowledges(do.F, answer): // it may be an error, or a failed swap
		return history.Value{}, &unknownReplyError{do.F, answer}
	case do.F == history.CAS && !u.swapped.MatchString(answer):
		return history.Value{}, errNotSwapped
	case do.F == history.Read:
		ts.Wall, _ = u.revisionIn(answer)
		return u.result(answer, status != 404)
	case u.Revision != "":
		ts.Wall, err = u.revisionIn(answer)
	}
	return history.Value{}, err
}

// acknowledges reports whether a reply in the line protocol says that a request has succeeded.
func (u *user) acknowledges(f history.F, line string) bool {
	switch {
	case f == history.CAS:
		return u.swapped.MatchString(line)
	case f == history.Write && u.Written == "" && u.Revision != "":
		return u.revision.MatchString(line)
	}
	return f == history.Read || u.written.MatchString(line)
}

// unknownReplyError is a line that the scenario calls neither a success nor a failure.
type unknownReplyError struct {
	f    history.F
	line string
}

func (e *unknownReplyError) Error() string { return fmt.Sprintf("the reply was %q", firstLine(e.line)) }

// revisionIn returns the revision in a response.
func (u *user) revisionIn(answer string) (int64, error) {
	if m := u.revision.FindStringSubmatch(answer); len(m) == 2 {
		if n, err := strconv.ParseInt(m[1], 10, 64); err == nil && n > 0 {
			return n, nil
		}
	}
	return 0, fmt.Errorf("revision in [client] finds no positive number in the response %q", firstLine(answer))
}

func number(v history.Value) string {
	n, _ := v.Int()
	return strconv.FormatInt(n, 10)
}

// result is what an answer to a read says.
func (u *user) result(answer string, found bool) (history.Value, error) {
	text := strings.TrimSpace(answer)
	if u.Value != "" {
		m := u.value.FindStringSubmatch(answer)
		if found = found && m != nil; found {
			text = m[1]
		}
	}
	if !found || text == "" {
		return history.NoKey(), nil
	}
	var err error
	digits := []byte(text)
	if u.Encoding == "base64" {
		digits, err = base64.StdEncoding.DecodeString(text)
	}
	if n, invalid := strconv.ParseInt(string(digits), 10, 64); err == nil && invalid == nil {
		return history.Int(n), nil
	}
	if u.Protocol == protocolLine && u.Value == "" { // without a status, the line may be an error message
		return history.Value{}, fmt.Errorf("the answer %q is not a value that a client writes", firstLine(text))
	}
	return history.Value{}, &corruptValueError{text}
}

func firstLine(text string) string {
	text, _, _ = strings.Cut(strings.TrimSpace(text), "\n")
	return text[:min(len(text), 200)]
}

// programClient has a program be the client.
func programClient(r *Requests, folder string, s *simtest.System) (func(env.Task, *simtest.Client) error, error) {
	spec := &Program{Module: r.Module, Package: r.Package, Tags: r.Tags, Args: r.Args, Env: r.Env}
	if err := spec.check(); err != nil {
		return nil, err
	}
	p, err := newProcess(spec, folder)
	if err != nil {
		return nil, err
	}
	r.Module, r.Package, p.client = spec.Module, spec.Package, true
	node := s.Prepare
	s.Prepare = func() error { return errors.Join(node(), p.prepare()) }
	return func(t env.Task, c *simtest.Client) error {
		if limit := int64(r.Stagger); limit > 0 { // real processes never start together, with equal clocks
			rng := c.Rand("stagger")
			world.SetClockOffset(c.Env, time.Duration(rng.Int64N(2*limit)-limit))
			if err := t.Sleep(time.Duration(rng.Int64N(limit))); err != nil {
				return err
			}
		}
		e := &events{client: c, open: map[int64]*history.Op{}}
		err := p.start(t, c.Env, func(fd int, text []byte) {
			if fd == 1 {
				e.write(text)
			} else {
				world.Write(c.Env, text)
			}
		})
		if c.Done() {
			return nil
		}
		return err
	}, nil
}
