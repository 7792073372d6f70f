package conn

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// clusterSetting is a setting that all nodes share.
type clusterSetting struct {
	name, kind, value string // see schema.ClusterSetting
	// variable is the session variable whose value new sessions begin with; "" if there is none.
	variable string
	// follows says that open sessions, too, take the value, unless they have set the variable themselves.
	follows bool
	about   string
}

// without is the description of settings that scripts for CockroachDB change, and that nothing here depends on.
const without = "accepted without effect"

// clusterSettings are all of them, by name.
var clusterSettings = []clusterSetting{
	{name: "cluster.organization", kind: "s", about: "the organization that runs the cluster"},
	{name: "diagnostics.reporting.enabled", kind: "b", value: "false", about: without},
	{name: "jobs.retention_time", kind: "d", value: "336h0m0s", about: without},
	{name: "kv.allocator.load_based_lease_rebalancing.enabled", kind: "b", value: "true", about: without},
	{name: "kv.allocator.load_based_rebalancing", kind: "s", value: "leases and replicas", about: without},
	{name: "kv.closed_timestamp.target_duration", kind: "d", value: "3s", about: without},
	{name: "kv.range_merge.queue_enabled", kind: "b", value: "true", about: without},
	{name: "kv.range_split.by_load_enabled", kind: "b", value: "true", about: without},
	{name: "kv.transaction.max_intents_bytes", kind: "i", value: "262144", about: without},
	{name: "server.time_until_store_dead", kind: "d", value: "5m0s", about: without},
	{name: "sql.defaults.default_int_size", kind: "i", value: "8", variable: "default_int_size", about: "the size, in bytes, of INT in new sessions"},
	{name: "sql.defaults.distsql", kind: "s", value: "auto", variable: "distsql", about: "distribution of queries in new sessions"},
	{name: "sql.defaults.idle_in_session_timeout", kind: "d", value: "0s", variable: "idle_in_session_timeout", about: "idle_in_session_timeout of new sessions"},
	{name: "sql.defaults.insert_fast_path.enabled", kind: "b", value: "true", variable: "enable_insert_fast_path", about: "enable_insert_fast_path of new sessions"},
	{name: "sql.defaults.optimizer_foreign_keys.enabled", kind: "b", value: "true", variable: "optimizer_foreign_keys", about: "optimizer_foreign_keys of new sessions"},
	{name: "sql.defaults.reorder_joins_limit", kind: "i", value: "8", variable: "reorder_joins_limit", about: "reorder_joins_limit of new sessions"},
	{name: "sql.defaults.results_buffer.size", kind: "z", value: "16 KiB", variable: "results_buffer_size", about: "how much of a result is held back, so that a transaction can be retried, in new sessions"},
	{name: "sql.defaults.serial_normalization", kind: "s", value: "sql_sequence", variable: "experimental_serial_normalization", about: "what SERIAL stands for in new sessions"},
	{name: "sql.defaults.vectorize", kind: "s", value: "auto", variable: "vectorize", about: "vectorize of new sessions"},
	{name: "sql.defaults.zigzag_join.enabled", kind: "b", value: "true", variable: "enable_zigzag_join", about: "enable_zigzag_join of new sessions"},
	{name: "sql.distsql.interleaved_joins.enabled", kind: "b", value: "true", about: without},
	{name: "sql.distsql.temp_storage.joins", kind: "b", value: "true", about: without},
	{name: "sql.distsql.temp_storage.sorts", kind: "b", value: "true", about: without},
	{name: "sql.distsql.temp_storage.workmem", kind: "z", value: "64 MiB", variable: "work_mem", follows: true, about: "how much memory a statement may take before it spills"},
	{name: "sql.log.slow_query.latency_threshold", kind: "d", value: "0s", about: without},
	{name: "sql.metrics.statement_details.enabled", kind: "b", value: "true", about: without},
	{name: "sql.query_cache.enabled", kind: "b", value: "true", about: without},
	{name: "sql.stats.automatic_collection.enabled", kind: "b", value: "true", about: "whether statistics of a table are made anew when a fifth of its rows has changed"},
	{name: "sql.stats.histogram_collection.enabled", kind: "b", value: "true", about: "whether CREATE STATISTICS makes histograms"},
	{name: "sql.stats.multi_column_collection.enabled", kind: "b", value: "true", about: "whether CREATE STATISTICS counts the values of the prefixes of indexes"},
	{name: "sql.trace.log_statement_execute", kind: "b", value: "false", about: without},
	{name: "sql.trace.txn.enable_threshold", kind: "d", value: "0s", about: without},
	{name: "version", kind: "s", value: "20.1", about: without},
}

func findClusterSetting(name string) (*clusterSetting, error) {
	i, found := slices.BinarySearchFunc(clusterSettings, strings.ToLower(name), func(s clusterSetting, n string) int { return strings.Compare(s.name, n) })
	if !found {
		return nil, sqlstate.New(sqlstate.UndefinedObject, "unknown cluster setting %q", name)
	}
	s := clusterSettings[i]
	return &s, nil
}

// parse reads a value, and returns it as SHOW CLUSTER SETTING prints it.
func (s *clusterSetting) parse(text string) (string, error) {
	wrong := func(want string) error {
		return sqlstate.New(sqlstate.InvalidParameterValue, "invalid value %q for cluster setting %s: it needs %s", text, s.name, want)
	}
	switch s.kind {
	case "b":
		d, err := types.ParseText(text, types.BoolType, nil)
		if err != nil {
			return "", wrong("true or false")
		}
		return strconv.FormatBool(d == types.Bool(true)), nil
	case "i":
		if _, err := strconv.ParseInt(text, 10, 64); err != nil {
			return "", wrong("a whole number")
		}
	case "d":
		d, err := time.ParseDuration(text)
		if err != nil {
			n, ok := quantity(text, int64(time.Second))
			if !ok {
				return "", wrong("a time such as 5m30s")
			}
			d = time.Duration(n)
		}
		return d.String(), nil
	case "z":
		n, ok := quantity(text, 1)
		if !ok {
			return "", wrong("a size such as 64MiB")
		}
		for i, unit := range []string{" B", " KiB", " MiB", " GiB"} {
			if i == 3 || n>>(10*i) < 1024 || n>>(10*i)&1023 != 0 {
				return strconv.FormatInt(n>>(10*i), 10) + unit, nil
			}
		}
	}
	return text, nil
}

// setCluster runs SET CLUSTER SETTING and RESET CLUSTER SETTING.
func (c *Conn) setCluster(t env.Task, s *tree.Set, value *string) error {
	known, err := findClusterSetting(s.Name)
	if err != nil {
		return err
	}
	if c.txn != nil && c.txn.explicit {
		return sqlstate.New(sqlstate.ActiveTransaction, "SET CLUSTER SETTING cannot be used inside a transaction")
	}
	if err := c.begin(t, false); err != nil {
		return err
	}
	cat, err := c.forChange(t)
	if err != nil {
		return err
	}
	if !cat.IsAdmin(c.session.User) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to SET CLUSTER SETTING")
	}
	c.txn.ran++
	e := cat.Edit(t, &internal{c: c, t: t, cat: cat})
	if value == nil {
		e.ResetClusterSetting(known.name)
	} else {
		text, err := known.parse(*value)
		if err != nil {
			return err
		}
		if err := e.SetClusterSetting(&schema.ClusterSetting{Name: known.name, Value: text, Type: known.kind, At: c.txn.start}); err != nil {
			return err
		}
	}
	if err := e.Finish(); err != nil {
		return err
	}
	if known.about == without {
		c.warn(sqlstate.Successful, "cluster setting %s is accepted without effect", known.name)
	}
	return c.out.add(event{done: true, tag: "SET CLUSTER SETTING", data: true})
}

// clusterValue is a setting's value as a transaction sees it.
func clusterValue(cat *schema.Catalog, s clusterSetting) string {
	if v, ok := cat.ClusterSetting(s.name); ok {
		return v
	}
	return s.value
}

// showCluster runs SHOW CLUSTER SETTING, and SHOW CLUSTER SETTINGS without a name.
func (c *Conn) showCluster(t env.Task, name string) error {
	if err := c.begin(t, false); err != nil {
		return err
	}
	cat, err := c.newest(t)
	if err != nil {
		return err
	}
	if !cat.IsAdmin(c.session.User) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to SHOW CLUSTER SETTING")
	}
	if name != "" {
		s, err := findClusterSetting(name)
		if err != nil {
			return err
		}
		return c.text([]string{s.name}, [][]string{{clusterValue(cat, *s)}}, "SHOW")
	}
	var rows [][]string
	for _, s := range clusterSettings {
		rows = append(rows, []string{s.name, clusterValue(cat, s), s.kind, s.about})
	}
	return c.text([]string{"variable", "value", "setting_type", "description"}, rows, "SHOW")
}

// followCluster gives the session the variables that cluster settings set: all of them when it first reads the catalog, later those that
// open sessions follow. What the session has set itself stays.
func (c *Conn) followCluster(cat *schema.Catalog) error {
	if c.followed == cat.Version()+1 || cat.Changed() {
		return nil
	}
	first := c.followed == 0
	c.followed = cat.Version() + 1
	for _, s := range clusterSettings {
		if _, given := c.defaults[s.variable]; s.variable == "" || !first && !s.follows || c.own[s.variable] || given {
			continue
		}
		value := clusterValue(cat, s)
		if s.kind == "z" || s.kind == "d" {
			value = strings.ReplaceAll(value, " ", "")
		}
		if _, set := cat.ClusterSetting(s.name); !set {
			value = c.variable(s.variable).value
		}
		if value == c.values[s.variable] {
			continue
		}
		if err := c.set(s.variable, &value); err != nil {
			return err
		}
	}
	return nil
}
