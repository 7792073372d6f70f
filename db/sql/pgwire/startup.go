package pgwire

import (
	"encoding/binary"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
)

// Codes that take the place of the protocol version in a client's first message.
const (
	cancelRequestCode = 80877102
	sslRequestCode    = 80877103
	gssRequestCode    = 80877104
	// forwardedCancelCode marks a CancelRequest that another node has forwarded.
	forwardedCancelCode = 80877200
)

// ReportCommits is a protocol option for simulated clients, which record histories. If the startup
// message sets it to "on", the server sends two more ParameterStatus messages.
const (
	ReportCommits = "_pq_.report_commits"
	// GatewayParameter is the name and incarnation of the node, such as "n3/2".
	GatewayParameter = "gateway"
	// CommitParameter is the timestamp of the last commit, as "wall,logical". It precedes ReadyForQuery.
	CommitParameter = "commit_timestamp"
)

// start handles the startup messages and reports whether the client has logged in.
func (x *session) start() bool {
	for {
		body, err := x.in.startup()
		if err != nil {
			x.disconnect(err)
			return false
		}
		switch code := binary.BigEndian.Uint32(body); code {
		case sslRequestCode, gssRequestCode:
			x.out.buf = append(x.out.buf, 'N')
			if x.out.flush() != nil {
				return false
			}
		case cancelRequestCode, forwardedCancelCode:
			x.srv.cancel(body)
			return false
		default:
			if err := x.login(code, string(body[4:])); err != nil {
				x.disconnect(err)
				return false
			}
			return true
		}
	}
}

// login handles a StartupMessage. A client that asks for a later version 3.x or for unknown protocol
// options receives a reply that offers 3.0 without them.
func (x *session) login(version uint32, body string) error {
	major, minor := version>>16, version&0xffff
	if major != 3 {
		return sqlstate.New(sqlstate.FeatureNotSupported, "unsupported frontend protocol %d.%d: server supports 3.0 to 3.0", major, minor)
	}
	params, err := startupParameters(body)
	if err != nil {
		return err
	}
	var unknown []string
	for _, name := range sortedKeys(params) {
		if name == ReportCommits && params[name] == "on" {
			x.out.reportCommits = true
		} else if strings.HasPrefix(name, "_pq_.") {
			unknown = append(unknown, name)
		}
	}
	if minor > 0 || len(unknown) > 0 {
		x.out.send(&pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: unknown})
	}
	o, err := options(params)
	if err != nil {
		return err
	}
	o.Client = x.in.s.Name()
	if x.srv.RequirePasswords {
		x.c, err = x.srv.SQL.OpenWithPassword(x.t, o, x.authenticate)
	} else {
		x.c, err = x.srv.SQL.Open(x.t, o)
	}
	if err != nil {
		return err
	}
	x.out.c = x.c
	x.c.WatchClient(x.in.s)
	x.out.send(&pgproto3.AuthenticationOk{})
	x.c.Greet(x.out)
	if x.out.reportCommits {
		x.out.Parameter(GatewayParameter, x.srv.SQL.Name())
	}
	pid := x.c.ProcessID()
	x.key = backendKey{pid, string(x.srv.newCancelKey(pid))}
	x.srv.cancelable[x.key] = x.c
	x.out.send(&pgproto3.BackendKeyData{ProcessID: pid, SecretKey: []byte(x.key.secret)})
	x.out.ready()
	return nil
}

// startupParameters parses zero-terminated names and values, which end with an empty name.
func startupParameters(body string) (map[string]string, error) {
	params := map[string]string{}
	for body != "\x00" {
		name, rest, _ := strings.Cut(body, "\x00")
		value, rest, ok := strings.Cut(rest, "\x00")
		if !ok || name == "" {
			return nil, violation("invalid startup packet layout: expected terminator as last byte")
		}
		params[name], body = value, rest
	}
	if params["user"] == "" {
		return nil, sqlstate.New(sqlstate.InvalidAuthorization, "no PostgreSQL user name specified in startup packet")
	}
	return params, nil
}

// options converts startup parameters to the options of a connection.
func options(params map[string]string) (conn.Options, error) {
	o := conn.Options{User: params["user"], Database: params["database"]}
	if o.Database == "" {
		o.Database = o.User
	}
	if o.User == "root" && params["database"] == "" {
		o.Database = ""
	}
	add := func(name, value string) {
		o.Settings = append(o.Settings, [2]string{strings.ToLower(name), value})
	}
	o.Defaults = [][2]string{{"extra_float_digits", "1"}} // PostgreSQL's default, with which floats round-trip
	for _, name := range sortedKeys(params) {
		switch name {
		case "user", "database":
		case "replication":
			if v := params[name]; v != "false" && v != "off" && v != "no" && v != "0" {
				return o, sqlstate.New(sqlstate.FeatureNotSupported, "replication connections are not supported")
			}
		case "options":
			if err := parseSwitches(params[name], add); err != nil {
				return o, err
			}
		default:
			if !strings.HasPrefix(name, "_pq_.") {
				add(name, params[name])
			}
		}
	}
	return o, nil
}

// parseSwitches parses the options parameter: -c name=value or --name=value, with spaces escaped by backslashes.
func parseSwitches(s string, add func(name, value string)) error {
	var list []string
	var word strings.Builder
	in, escaped := false, false
	for _, r := range s {
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\':
			escaped, in = true, true
		case r == ' ' || r == '\t':
			if in {
				list = append(list, word.String())
				word.Reset()
				in = false
			}
		default:
			word.WriteRune(r)
			in = true
		}
	}
	if in {
		list = append(list, word.String())
	}
	for i := 0; i < len(list); i++ {
		w := list[i]
		switch {
		case w == "-c" && i+1 < len(list):
			i++
			w = list[i]
		case strings.HasPrefix(w, "--"):
			w = w[2:]
		case strings.HasPrefix(w, "-c"):
			w = w[2:]
		default:
			return sqlstate.New(sqlstate.SyntaxError, "invalid command-line argument for server process: %s", w).WithHint("Write settings as -c name=value.")
		}
		name, value, ok := strings.Cut(w, "=")
		if !ok {
			return sqlstate.New(sqlstate.SyntaxError, "-c %s requires a value", w)
		}
		add(strings.ReplaceAll(name, "-", "_"), value)
	}
	return nil
}
