package settings

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
)

// ClusterSetting describes a setting that all nodes share. Values are stored in the catalog.
type ClusterSetting struct {
	Name string
	Kind string // see schema.ClusterSetting
	Doc  string

	initial string
	// variable is the session variable whose default this setting is, or "".
	variable string
	// live settings also change the default in sessions that are already open.
	live bool
}

// noEffect documents settings that exist only because scripts for CockroachDB change them.
const noEffect = "accepted without effect"

// clusterSettings is sorted by name.
var clusterSettings = []ClusterSetting{
	{Name: "cluster.organization", Kind: "s", Doc: "the organization that runs the cluster"},
	{Name: "diagnostics.reporting.enabled", Kind: "b", initial: "false", Doc: noEffect},
	{Name: "jobs.retention_time", Kind: "d", initial: "336h0m0s", Doc: noEffect},
	{Name: "kv.allocator.load_based_lease_rebalancing.enabled", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "kv.allocator.load_based_rebalancing", Kind: "s", initial: "leases and replicas", Doc: noEffect},
	{Name: "kv.closed_timestamp.target_duration", Kind: "d", initial: "3s", Doc: noEffect},
	{Name: "kv.range_merge.queue_enabled", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "kv.range_split.by_load_enabled", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "kv.transaction.max_intents_bytes", Kind: "i", initial: "262144", Doc: noEffect},
	{Name: "server.time_until_store_dead", Kind: "d", initial: "5m0s", Doc: noEffect},
	{Name: "sql.defaults.default_int_size", Kind: "i", initial: "8", variable: "default_int_size", Doc: "the size, in bytes, of INT in new sessions"},
	{Name: "sql.defaults.distsql", Kind: "s", initial: "auto", variable: "distsql", Doc: "distribution of queries in new sessions"},
	{Name: "sql.defaults.idle_in_session_timeout", Kind: "d", initial: "0s", variable: "idle_in_session_timeout", Doc: "idle_in_session_timeout of new sessions"},
	{Name: "sql.defaults.insert_fast_path.enabled", Kind: "b", initial: "true", variable: "enable_insert_fast_path", Doc: "enable_insert_fast_path of new sessions"},
	{Name: "sql.defaults.optimizer_foreign_keys.enabled", Kind: "b", initial: "true", variable: "optimizer_foreign_keys", Doc: "optimizer_foreign_keys of new sessions"},
	{Name: "sql.defaults.reorder_joins_limit", Kind: "i", initial: "8", variable: "reorder_joins_limit", Doc: "reorder_joins_limit of new sessions"},
	{Name: "sql.defaults.results_buffer.size", Kind: "z", initial: "16 KiB", variable: "results_buffer_size", Doc: "size of the result buffer, which allows automatic retries, in new sessions"},
	{Name: "sql.defaults.serial_normalization", Kind: "s", initial: "sql_sequence", variable: "experimental_serial_normalization", Doc: "what SERIAL stands for in new sessions"},
	{Name: "sql.defaults.vectorize", Kind: "s", initial: "auto", variable: "vectorize", Doc: "vectorize of new sessions"},
	{Name: "sql.defaults.zigzag_join.enabled", Kind: "b", initial: "true", variable: "enable_zigzag_join", Doc: "enable_zigzag_join of new sessions"},
	{Name: "sql.distsql.interleaved_joins.enabled", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "sql.distsql.temp_storage.joins", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "sql.distsql.temp_storage.sorts", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "sql.distsql.temp_storage.workmem", Kind: "z", initial: "64 MiB", variable: "work_mem", live: true, Doc: "how much memory a statement may take before it spills"},
	{Name: "sql.log.slow_query.latency_threshold", Kind: "d", initial: "0s", Doc: noEffect},
	{Name: "sql.metrics.statement_details.enabled", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "sql.query_cache.enabled", Kind: "b", initial: "true", Doc: noEffect},
	{Name: "sql.stats.automatic_collection.enabled", Kind: "b", initial: "true", Doc: "whether statistics of a table are refreshed when a fifth of its rows has changed"},
	{Name: "sql.stats.histogram_collection.enabled", Kind: "b", initial: "true", Doc: "whether CREATE STATISTICS builds histograms"},
	{Name: "sql.stats.multi_column_collection.enabled", Kind: "b", initial: "true", Doc: "whether CREATE STATISTICS counts the values of the prefixes of indexes"},
	{Name: "sql.trace.log_statement_execute", Kind: "b", initial: "false", Doc: noEffect},
	{Name: "sql.trace.txn.enable_threshold", Kind: "d", initial: "0s", Doc: noEffect},
	{Name: schema.VersionSetting, Kind: "s", Doc: "the cluster version; setting it finalizes an upgrade"},
}

// ClusterSettings returns all cluster settings, sorted by name.
func ClusterSettings() []ClusterSetting { return slices.Clone(clusterSettings) }

// FindCluster returns the cluster setting with the given name.
func FindCluster(name string) (ClusterSetting, error) {
	i, found := slices.BinarySearchFunc(clusterSettings, strings.ToLower(name), func(c ClusterSetting, name string) int { return strings.Compare(c.Name, name) })
	if !found {
		return ClusterSetting{}, sqlstate.New(sqlstate.UndefinedObject, "unknown cluster setting %q", name)
	}
	return clusterSettings[i], nil
}

// ClusterEnabled reports whether a Boolean cluster setting is on in the given catalog.
func ClusterEnabled(cat *schema.Catalog, name string) bool {
	c, err := FindCluster(name)
	return err == nil && c.Value(cat) == "true"
}

// Value returns the value of the setting in the given catalog.
func (c ClusterSetting) Value(cat *schema.Catalog) string {
	if c.Name == schema.VersionSetting {
		return cat.ClusterVersion().String()
	}
	if text, ok := cat.ClusterSetting(c.Name); ok {
		return text
	}
	return c.initial
}

// HasEffect reports whether the database depends on the setting.
func (c ClusterSetting) HasEffect() bool {
	return c.Doc != noEffect && (c.variable == "" || !lookup(c.variable).noEffect)
}

// Parse validates a value and returns it as SHOW CLUSTER SETTING prints it.
func (c ClusterSetting) Parse(text string) (string, error) {
	shown, want := text, ""
	switch c.Kind {
	case "b":
		on, err := parseBool(text)
		if shown = strconv.FormatBool(on); err != nil {
			want = "true or false"
		}
	case "i":
		if _, err := strconv.ParseInt(text, 10, 64); err != nil {
			want = "a whole number"
		}
	case "d":
		d, ok := parseDuration(text, time.Second)
		if shown = d.String(); !ok {
			want = "a time such as 5m30s"
		}
	case "z":
		n, ok := parseQuantity(text, sizeUnits, 1)
		if shown = formatSize(n); !ok {
			want = "a size such as 64MiB"
		}
	}
	if want != "" {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid value %q for cluster setting %s: it needs %s", text, c.Name, want)
	}
	if c.variable != "" { // every new session must be able to apply it
		if err := New(Identity{}, func(*sqlstate.Error) {}).Set(c.variable, &shown, false); err != nil {
			return "", err
		}
	}
	return shown, nil
}

func formatSize(n int64) string {
	for _, unit := range []string{" B", " KiB", " MiB"} {
		if n < 1024 || n%1024 != 0 {
			return strconv.FormatInt(n, 10) + unit
		}
		n /= 1024
	}
	return strconv.FormatInt(n, 10) + " GiB"
}

// FollowsCluster reports whether FollowCluster has been called.
func (s *Session) FollowsCluster() bool { return s.clusterVersion != 0 }

// FollowCluster takes the defaults of variables from cluster settings: all of them on the first
// call, and the live ones afterwards. Values that the client has chosen stay in force.
func (s *Session) FollowCluster(cat *schema.Catalog) {
	if s.clusterVersion == cat.Version()+1 || cat.Changed() {
		return
	}
	first := !s.FollowsCluster()
	s.clusterVersion = cat.Version() + 1
	for _, c := range clusterSettings {
		if c.variable == "" || !first && !c.live || s.clientDefaults[c.variable] {
			continue
		}
		v := lookup(c.variable)
		text, isSet := cat.ClusterSetting(c.Name)
		if !isSet && first {
			continue
		}
		if !isSet {
			text = v.initial
		}
		if c.Kind == "z" {
			text = strings.ReplaceAll(text, " ", "")
		}
		if text == s.defaultOf(v).input {
			continue
		}
		if shown, err := v.apply(s, text); err == nil {
			s.defaults[v.name] = value{input: text, shown: shown, isSet: true}
			s.generation++
			s.reapply(v)
		}
	}
}
