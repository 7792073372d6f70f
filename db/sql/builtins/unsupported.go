package builtins

import (
	_ "embed"
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// missingFunctions lists, in order, the built-in functions of PostgreSQL 15 that do not exist here.
// It leaves out those that only implement operators, types, aggregates and indexes.
var missingFunctions = strings.Fields(`
	amvalidate brin_desummarize_range
	brin_summarize_new_values brin_summarize_range cash_words circle convert
	current_query currtid2 cursor_to_xml cursor_to_xmlschema database_to_xml
	database_to_xml_and_xmlschema database_to_xmlschema datemultirange dexp diagonal
	diameter dlog1 dlog10 dround dtrunc getpgusername gin_clean_pending_list
	has_parameter_privilege in_range inet_merge int4multirange int8multirange
	is_normalized isclosed ishorizontal isopen isparallel isperp isvertical
	json_to_tsvector
	jsonb_path_exists_tz jsonb_path_match_tz
	jsonb_path_query_array_tz
	jsonb_path_query_first_tz jsonb_path_query_tz
	jsonb_to_tsvector like line
	lo_export lo_import
	lseg macaddr8
	macaddr8_set7bit makeaclitem money multirange mxid_age nameconcatoid notlike
	npoints numeric_div_trunc numeric_exp numeric_inc numeric_ln numeric_log numeric_sqrt
	nummultirange oidvectortypes parse_ident path pclose
	pg_available_extension_versions
	pg_backup_start pg_backup_stop
	pg_collation_actual_version pg_column_compression pg_conf_load_time pg_config
	pg_control_checkpoint pg_control_init pg_control_recovery pg_control_system
	pg_copy_logical_replication_slot pg_copy_physical_replication_slot
	pg_create_logical_replication_slot pg_create_physical_replication_slot pg_create_restore_point
	pg_current_logfile pg_current_wal_flush_lsn pg_current_wal_insert_lsn
	pg_current_wal_lsn pg_cursor
	pg_database_collation_actual_version pg_describe_object pg_drop_replication_slot
	pg_encoding_max_length pg_event_trigger_ddl_commands pg_event_trigger_dropped_objects
	pg_event_trigger_table_rewrite_oid pg_event_trigger_table_rewrite_reason pg_export_snapshot
	pg_extension_config_dump pg_extension_update_paths pg_filenode_relation
	pg_get_backend_memory_contexts pg_get_catalog_foreign_keys
	pg_get_multixact_members pg_get_object_address
	pg_get_publication_tables pg_get_replica_identity_index
	pg_get_replication_slots pg_get_shmem_allocations pg_get_statisticsobjdef
	pg_get_statisticsobjdef_expressions pg_get_wal_replay_pause_state pg_get_wal_resource_managers
	pg_hba_file_rules pg_ident_file_mappings pg_identify_object pg_identify_object_as_address
	pg_import_system_collations pg_index_column_has_property pg_index_has_property
	pg_indexam_has_property pg_indexam_progress_phasename pg_indexes_size pg_is_other_temp_schema
	pg_is_wal_replay_paused pg_jit_available
	pg_last_committed_xact pg_last_wal_receive_lsn pg_last_wal_replay_lsn
	pg_last_xact_replay_timestamp pg_lock_status
	pg_log_backend_memory_contexts pg_logical_emit_message pg_logical_slot_get_binary_changes
	pg_logical_slot_get_changes pg_logical_slot_peek_binary_changes pg_logical_slot_peek_changes
	pg_ls_archive_statusdir pg_ls_dir pg_ls_logdir pg_ls_logicalmapdir pg_ls_logicalsnapdir
	pg_ls_replslotdir pg_ls_tmpdir pg_ls_waldir pg_lsn pg_mcv_list_items pg_nextoid
	pg_notification_queue_usage
	pg_postmaster_start_time pg_prepared_statement pg_prepared_xact pg_promote pg_read_binary_file
	pg_read_file pg_read_file_old pg_relation_filenode pg_relation_filepath pg_reload_conf
	pg_replication_origin_advance pg_replication_origin_create pg_replication_origin_drop
	pg_replication_origin_oid pg_replication_origin_progress pg_replication_origin_session_is_setup
	pg_replication_origin_session_progress pg_replication_origin_session_reset
	pg_replication_origin_session_setup pg_replication_origin_xact_reset
	pg_replication_origin_xact_setup pg_replication_slot_advance pg_rotate_logfile
	pg_rotate_logfile_old pg_safe_snapshot_blocking_pids pg_sequence_last_value
	pg_settings_get_flags pg_show_all_file_settings pg_show_all_settings
	pg_show_replication_origin_status pg_size_bytes pg_sleep_until
	pg_stat_file pg_stat_force_next_flush pg_stat_have_stats
	pg_stat_reset pg_stat_reset_replication_slot pg_stat_reset_shared
	pg_stat_reset_single_function_counters pg_stat_reset_single_table_counters pg_stat_reset_slru
	pg_stat_reset_subscription_stats pg_stop_making_pinned_objects pg_switch_wal
	pg_tablespace_databases pg_tablespace_size pg_timezone_abbrevs
	pg_timezone_names
	pg_wal_lsn_diff pg_wal_replay_pause pg_wal_replay_resume pg_walfile_name pg_walfile_name_offset
	pg_xact_commit_timestamp pg_xact_commit_timestamp_origin
	polygon popen query_to_xml query_to_xml_and_xmlschema query_to_xmlschema
	querytree radius range_agg range_intersect_agg row_security_active
	satisfies_hash_partition schema_to_xml schema_to_xml_and_xmlschema schema_to_xmlschema setseed
	similar_escape slope table_to_xml table_to_xml_and_xmlschema table_to_xmlschema
	textlen to_ascii to_regcollation to_regoper to_regoperator ts_debug
	ts_filter ts_headline ts_lexize ts_parse ts_rank_cd ts_rewrite ts_stat
	ts_token_type tsmultirange tstzmultirange
	xid xml xml_is_well_formed xml_is_well_formed_content xml_is_well_formed_document xmlagg
	xmlcomment xmlconcat2 xmlexists xmlvalidate xpath xpath_exists`)

// missingOperators lists the operators of PostgreSQL 15 for types that do not exist here.
var missingOperators = strings.Fields(`## *< *<= *<> *= *> *>= <^ >^ ?# ?- ?-| ?|| @-@ @@@ ~<=~ ~<~ ~>=~ ~>~`)

// supportFunctions lists the other names in pg_proc of PostgreSQL 15, which implement its operators,
// types, aggregates and indexes, and the functions of pgcrypto that do not exist here.
//
//go:embed support_functions.txt
var supportFunctions string

func isSupportFunction(name string) bool {
	if len(all.functions[name])+len(all.aggregates[name])+len(all.windows[name])+len(all.sets[name]) > 0 {
		return false
	}
	return slices.Contains(strings.Fields(supportFunctions), name)
}

// unsupportedFunction returns 0A000 if name is a function of PostgreSQL that does not exist here.
// For any other name it returns nil.
func unsupportedFunction(name string) error {
	_, missing := slices.BinarySearch(missingFunctions, name)
	if !missing && !isSupportFunction(name) {
		return nil
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "function %s is not supported", name)
}

// unsupportedOperator is unsupportedFunction for operators.
func unsupportedOperator(op string) error {
	if !slices.Contains(missingOperators, op) {
		return nil
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "operator %s is not supported", op)
}
