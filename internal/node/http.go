package node

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"simulacrum/db/placement"
	"simulacrum/db/sql/pgwire"
	"simulacrum/internal/node/metrics"
	"simulacrum/sim/env"
)

// serveHTTP answers one request. Unless allowed is set, the answer asks for HTTPS.
func (n *Node) serveHTTP(c net.Conn, allowed bool) error {
	mux := http.NewServeMux()
	if allowed {
		mux.HandleFunc("GET /metrics", n.serveMetrics)
		mux.HandleFunc("GET /health", n.serveHealth)
	} else {
		mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "the node accepts only HTTPS", http.StatusBadRequest)
		})
	}
	l := &oneConnection{Listener: n.listener, conn: make(chan net.Conn, 1)}
	l.conn <- c
	s := &http.Server{
		Handler: mux, ReadTimeout: pgwire.LoginTime, WriteTimeout: pgwire.LoginTime, MaxHeaderBytes: 16 << 10,
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateClosed {
				close(l.conn)
			}
		},
	}
	s.SetKeepAlivesEnabled(false)
	_ = s.Serve(l) // until the connection is closed
	return nil
}

// oneConnection hands net/http a connection that has already been accepted.
type oneConnection struct {
	net.Listener // for Addr
	conn         chan net.Conn
}

func (l *oneConnection) Accept() (net.Conn, error) {
	if c, ok := <-l.conn; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *oneConnection) Close() error { return nil }

// serveHealth responds with the node's Health. The status is 503 unless that is OK.
func (n *Node) serveHealth(w http.ResponseWriter, r *http.Request) {
	h, _ := n.localHealth(r.Context()) // a node that has ended is not OK
	w.Header().Set("Content-Type", "application/json")
	if !h.OK {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	_ = json.NewEncoder(w).Encode(h)
}

func (n *Node) serveMetrics(w http.ResponseWriter, r *http.Request) {
	if err := n.startup.await(); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	region, _ := n.cfg.Locality.Value(placement.RegionKey)
	zone, _ := n.cfg.Locality.Value(placement.ZoneKey)
	var set metrics.Set
	err := n.call(r.Context(), func(env.Task) error {
		set.AddServer(n.server, prometheus.Labels{"node": fmt.Sprintf("n%d", n.ID()), "region": region, "zone": zone})
		return nil
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	set.Serve(w, r, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), collectors.NewGoCollector())
}
