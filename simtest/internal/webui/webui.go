// Package webui holds what the live page and the viewer share: a server on the loopback interface,
// and the components that draw a cluster, its ranges and lists.
package webui

import (
	_ "embed"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"simulacrum/internal/verdict/report"
)

var (
	//go:embed components.css
	componentsCSS string
	//go:embed components.js
	componentsJS string
)

// Range is a row of the table of ranges.
type Range struct {
	Name  string `json:"name"`
	Start string `json:"start"`
	Bytes int64  `json:"bytes"`
	// Replicas are node names. One that is not a voter is followed by its role in parentheses.
	Replicas    []string `json:"replicas"`
	Leaseholder string   `json:"leaseholder"`
	Leader      string   `json:"leader,omitempty"`
	// Label is what pages show instead of Start: see cluster.Namer.Label.
	Label string `json:"label,omitempty"`
}

// Page returns a handler for a page that loads nothing from elsewhere. It replaces "/* style */" and
// "/* script */" in html by those of reports, of the components, and of the page itself.
func Page(html, style, script string) http.Handler {
	reportStyle, charts := report.Charts()
	parts := strings.NewReplacer("/* style */", string(reportStyle)+componentsCSS+style, "/* script */", string(charts)+componentsJS+script)
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src 'self'; img-src data:")
		parts.WriteString(w, html)
	})
}

// Serve starts a server on a port of the loopback interface, or on any free one for port 0. The
// caller must close it.
func Serve(port int, h http.Handler) (server *http.Server, url string, err error) {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, "", err
	}
	server = &http.Server{Handler: guarded(h), ReadHeaderTimeout: 10 * time.Second}
	go server.Serve(l)
	return server, "http://" + l.Addr().String(), nil
}

// guarded refuses cross-origin requests, and those with a foreign host name (DNS rebinding).
func guarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		origin := r.Header.Get("Origin")
		isForeignHost := host != "127.0.0.1" && host != "localhost"
		isCrossOrigin := origin != "" && origin != "http://"+r.Host // programs send no origin
		if isForeignHost || isCrossOrigin {
			http.Error(w, "this address serves local programs and its own page only", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}
