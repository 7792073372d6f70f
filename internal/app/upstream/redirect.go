package upstream

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

var (
	postgresScheme = regexp.MustCompile(`^(postg|pg|psql|ecto|timescale)`)
	// keywordPair matches a setting in a connection string such as "host=db dbname='my shop'".
	keywordPair = regexp.MustCompile(`(\w+)\s*=\s*('(?:[^'\\]|\\.)*'|\S*)\s*`)
)

// Redirect returns a connection string that leads to a proxy instead of the server, in the same
// notation and with the same database and options. It returns any other text unchanged.
func (s *Server) Redirect(text string, proxy url.URL) string {
	if s.stopLocal != nil {
		return text
	}
	if keywordPair.ReplaceAllString(text, "") == "" {
		return s.redirectKeywords(text, proxy)
	}
	address, isJDBC := strings.CutPrefix(text, "jdbc:")
	u, err := url.Parse(address)
	switch {
	case err != nil && text == s.target:
		return proxy.String()
	case err != nil, !postgresScheme.MatchString(u.Scheme), !strings.HasPrefix(address, u.Scheme+"://"):
		return text
	}
	options := u.Query()
	if text != s.target && !s.isAt(cmp.Or(options.Get("host"), u.Hostname()), cmp.Or(options.Get("port"), u.Port())) {
		return text
	}
	// Only those who wrote sslmode get it, since asyncpg under SQLAlchemy rejects the option.
	hadMode := options.Has("sslmode")
	for name := range options {
		if isLoginOption(name) {
			options.Del(name)
		}
	}
	if hadMode {
		options.Set("sslmode", "disable")
	}
	u.Host, u.User = proxy.Host, proxy.User
	if isJDBC {
		password, _ := proxy.User.Password()
		options.Set("user", proxy.User.Username())
		options.Set("password", password)
		u.Scheme, u.User = "jdbc:"+u.Scheme, nil
	}
	u.RawQuery = strings.ReplaceAll(options.Encode(), "+", "%20") // libpq does not decode a plus sign
	return u.String()
}

func (s *Server) redirectKeywords(text string, proxy url.URL) string {
	values := map[string]string{}
	kept := ""
	for _, m := range keywordPair.FindAllStringSubmatch(text, -1) {
		values[m[1]] = strings.Trim(m[2], "'")
		if !isLoginOption(m[1]) {
			kept += " " + m[1] + "=" + m[2]
		}
	}
	isConnString := values["dbname"] != "" || values["host"] != "" && values["user"] != ""
	if text != s.target && (!isConnString || !s.isAt(cmp.Or(values["hostaddr"], values["host"]), values["port"])) {
		return text
	}
	user := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(proxy.User.Username())
	password, _ := proxy.User.Password()
	return fmt.Sprintf("host=%s port=%s user='%s' password=%s sslmode=disable%s", proxy.Hostname(), proxy.Port(), user, password, kept)
}

// isLoginOption reports whether an option says where the server is, or how to authenticate there.
func isLoginOption(name string) bool {
	return strings.HasPrefix(name, "ssl") ||
		slices.Contains([]string{"host", "hostaddr", "port", "service", "user", "password", "channel_binding", "require_auth", "gssencmode"}, name)
}

// isAt reports whether an address, whose parts may be empty, is that of the server. Unix sockets and
// loopback count as one host.
func (s *Server) isAt(host, port string) bool {
	isLocal := func(host string) bool {
		return strings.HasPrefix(host, "/") || slices.Contains([]string{"", "localhost", "127.0.0.1", "::1", "0.0.0.0"}, host)
	}
	sameHost := strings.EqualFold(host, s.config.Host) || isLocal(host) && isLocal(s.config.Host)
	return sameHost && cmp.Or(port, "5432") == fmt.Sprint(s.config.Port)
}
