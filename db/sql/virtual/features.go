package virtual

import (
	"slices"
	"strings"

	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// featureTables are tables of pg_catalog that pg_dump and schema tools read. Those of features
// that do not exist here are empty, and access counters are NULL.
var featureTables = []*definition{
	empty("pg_init_privs", `objoid oid, classoid oid, objsubid int4, privtype "char", initprivs text[]`),
	empty("pg_transform", "oid oid, trftype oid, trflang oid, trffromsql regproc, trftosql regproc"),
	empty("pg_largeobject_metadata", "oid oid, lomowner oid, lomacl text[]"),
	empty("pg_largeobject", "loid oid, pageno int4, data bytea"),
	{schema: pgCatalog, name: "pg_policies", columns: "schemaname name, tablename name, policyname name, permissive text, roles name[], cmd text, qual text, with_check text", rows: pgPolicies},
	empty("pg_publication_tables", "pubname name, schemaname name, tablename name, attnames name[], rowfilter text"),
	empty("pg_user_mappings", "umid oid, srvid oid, srvname name, umuser oid, usename name, umoptions text[]"),
	empty("pg_parameter_acl", "oid oid, parname text, paracl text[]"),
	{schema: pgCatalog, name: "pg_statio_all_tables", columns: "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, idx_blks_read int8, idx_blks_hit int8", rows: func(w *writer) {
		for _, t := range w.stored() {
			if len(t.Indexes) > 0 {
				w.add("relid", t.ID, "schemaname", t.schema, "relname", t.Name)
			}
		}
	}},
	{schema: pgCatalog, name: "pg_stat_user_indexes", columns: "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, idx_scan int8, idx_tup_read int8, idx_tup_fetch int8", rows: func(w *writer) {
		for _, t := range w.stored() {
			for _, x := range w.indexesOf(t.Table) {
				w.add("relid", t.ID, "indexrelid", indexOID(t.Table, x), "schemaname", t.schema, "relname", t.Name, "indexrelname", x.Name)
			}
		}
	}},
}

// defaultExtensionOID is below PostgreSQL's first OID for user objects, so pg_dump skips plpgsql.
const defaultExtensionOID = 13561

func pgExtension(w *writer) {
	for _, a := range schema.AvailableExtensions() {
		if x, in := w.Catalog.Extension(a.Name); x != nil {
			w.add("oid", extensionOID(a.Name), "extname", a.Name, "extowner", roleOID(in.Owner), "extnamespace", in.ID, "extrelocatable", true, "extversion", a.Version)
		} else if a.Name == schema.DefaultExtension && w.postgres() {
			w.add("oid", defaultExtensionOID, "extname", a.Name, "extowner", roleOID(schema.Root), "extnamespace", schemaIDs[pgCatalog], "extrelocatable", false, "extversion", a.Version)
		}
	}
}

func extensionOID(name string) uint32 { return roleOID("extension " + name) }

func pgAvailableExtensions(w *writer) {
	for _, a := range schema.AvailableExtensions() {
		installed := ""
		if x, _ := w.Catalog.Extension(a.Name); x != nil || a.Name == schema.DefaultExtension {
			installed = a.Version
		}
		w.add("name", a.Name, "default_version", a.Version, "installed_version", some(installed), "comment", a.Comment)
	}
}

// availableExtensions returns the rows of pg_available_extensions(), which psql 18 calls for \dx.
func availableExtensions(*Source, []types.Datum) (types.Datum, error) {
	var rows []types.Datum
	for _, a := range schema.AvailableExtensions() {
		rows = append(rows, types.NewTuple(types.String(a.Name), types.String(a.Version), types.String(a.Comment)))
	}
	return types.NewTuple(rows...), nil
}

// extensionComments adds the rows of pg_description for extensions.
func extensionComments(w *writer) {
	for _, a := range schema.AvailableExtensions() {
		if x, _ := w.Catalog.Extension(a.Name); x != nil && x.Comment != "" {
			w.add("objoid", extensionOID(a.Name), "classoid", Tables{}.Table(pgCatalog, "pg_extension").ID, "description", x.Comment)
		}
	}
}

// Missing reports whether PostgreSQL 15 has a catalog table or view of this name that does not
// exist here. schema may be empty.
func (Tables) Missing(schema, name string) bool {
	switch schema {
	case "", pgCatalog:
		return slices.Contains(strings.Fields(missingCatalogs), name)
	case information:
		return slices.Contains(strings.Fields(missingInformation), name)
	}
	return false
}

const missingCatalogs = `
	pg_available_extension_versions pg_backend_memory_contexts pg_config pg_file_settings
	pg_group pg_hba_file_rules pg_ident_file_mappings pg_replication_origin
	pg_replication_origin_status pg_replication_slots pg_shadow pg_shmem_allocations
	pg_stat_all_indexes pg_stat_all_tables pg_stat_archiver pg_stat_bgwriter pg_stat_database
	pg_stat_database_conflicts pg_stat_gssapi pg_stat_progress_analyze pg_stat_progress_basebackup
	pg_stat_progress_cluster pg_stat_progress_copy pg_stat_progress_create_index
	pg_stat_progress_vacuum pg_stat_recovery_prefetch pg_stat_replication pg_stat_replication_slots
	pg_stat_slru pg_stat_ssl pg_stat_subscription pg_stat_subscription_stats pg_stat_sys_indexes
	pg_stat_sys_tables pg_stat_user_functions pg_stat_wal pg_stat_wal_receiver
	pg_stat_xact_all_tables pg_stat_xact_sys_tables pg_stat_xact_user_functions
	pg_stat_xact_user_tables pg_statio_all_indexes pg_statio_all_sequences pg_statio_sys_indexes
	pg_statio_sys_sequences pg_statio_sys_tables pg_statio_user_indexes pg_statio_user_sequences
	pg_statio_user_tables pg_statistic pg_statistic_ext_data pg_stats pg_stats_ext
	pg_stats_ext_exprs pg_subscription_rel pg_timezone_abbrevs pg_timezone_names pg_ts_config_map`

const missingInformation = `
	check_constraint_routine_usage collation_character_set_applicability collations
	column_column_usage column_domain_usage column_options column_udt_usage constraint_table_usage
	data_type_privileges domain_udt_usage element_types
	foreign_data_wrapper_options foreign_data_wrappers foreign_server_options foreign_servers
	foreign_table_options foreign_tables information_schema_catalog_name role_column_grants
	role_routine_grants role_udt_grants role_usage_grants routine_column_usage routine_privileges
	routine_routine_usage routine_sequence_usage routine_table_usage sql_features
	sql_implementation_info sql_parts sql_sizing transforms udt_privileges
	usage_privileges user_defined_types user_mapping_options user_mappings view_column_usage
	view_routine_usage view_table_usage`
