package virtual

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/types"
)

// others are the tables of pg_catalog about databases, schemas, roles and settings, and those that are always empty: people join them.
var others = []*definition{
	{schema: pgCatalog, name: "pg_namespace", columns: `oid oid, nspname name!, nspowner oid, nspacl text[]`, rows: func(w *writer) {
		for _, n := range w.systemSchemas() {
			w.add("oid", schemaIDs[n], "nspname", n)
		}
		if db := w.database(); db != nil {
			for _, s := range w.Catalog.Schemas(db.ID) {
				w.add("oid", s.ID, "nspname", s.Name, "nspowner", roleOID(s.Owner), "nspacl", w.acl(&s.Header, "n"))
			}
		}
	}},
	{schema: pgCatalog, name: "pg_database", columns: `oid oid, datname name, datdba oid, encoding int4=6, datcollate name=C.UTF-8, datctype name=C.UTF-8, datlocprovider "char"=c, datistemplate bool=f, datallowconn bool=t,
		datconnlimit int4=-1, datlastsysoid oid=0, datfrozenxid int8, datminmxid int8, dattablespace oid=0, daticulocale text, datcollversion text, datacl text[]`, rows: func(w *writer) {
		for _, d := range w.Catalog.Databases() {
			w.add("oid", d.ID, "datname", d.Name, "datdba", roleOID(d.Owner))
		}
	}},
	{schema: pgCatalog, name: "pg_tablespace", columns: `oid oid, spcname name, spcowner oid, spclocation text, spcacl text[], spcoptions text[]`, rows: func(w *writer) {
		oid := 0
		if w.postgres() { // 0 in pg_class means the database's default, which must not match a row here
			oid = 1663
		}
		w.add("oid", oid, "spcname", "pg_default")
	}},
	{schema: pgCatalog, name: "pg_roles", columns: roleColumns, rows: func(w *writer) { roleRows(w, false) }},
	{schema: pgCatalog, name: "pg_authid", columns: roleColumns, rows: func(w *writer) { roleRows(w, w.Catalog.IsAdmin(w.User)) }},
	{schema: pgCatalog, name: "pg_user", columns: `usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool=f, usebypassrls bool=f, passwd text=********, valuntil timestamptz, useconfig text[]`, rows: func(w *writer) {
		for _, r := range w.Catalog.Roles() {
			if r.Login {
				w.add("usename", r.Name, "usesysid", roleOID(r.Name), "usecreatedb", r.CreateDB, "usesuper", w.Catalog.IsAdmin(r.Name), "valuntil", validUntil(r))
			}
		}
	}},
	{schema: pgCatalog, name: "pg_auth_members", columns: `roleid oid, member oid, grantor oid, admin_option bool`, rows: func(w *writer) {
		for _, r := range w.Catalog.Roles() {
			for _, m := range r.MemberOf {
				w.add("roleid", roleOID(m.Role), "member", roleOID(r.Name), "admin_option", m.Admin)
			}
		}
	}},
	{schema: pgCatalog, name: "pg_settings", columns: `name text, setting text, unit text, category text, short_desc text, extra_desc text, context text=user, vartype text=string, source text, min_val text, max_val text,
		enumvals text, boot_val text, reset_val text, sourcefile text, sourceline int4, pending_restart bool=f`, rows: func(w *writer) {
		for _, v := range w.Settings {
			w.add("name", v[0], "setting", v[1], "boot_val", v[1], "reset_val", v[1])
		}
	}},
	{schema: pgCatalog, name: "pg_inherits", columns: "inhrelid oid, inhparent oid, inhseqno int4, inhdetachpending bool=f", rows: pgInherits},
	{schema: pgCatalog, name: "pg_partitioned_table", columns: "partrelid oid, partstrat text, partnatts int2, partdefid oid, partattrs int2vector, partclass oidvector, partcollation oidvector, partexprs text", rows: pgPartitionedTable},
	{schema: pgCatalog, name: "pg_trigger", columns: `oid oid, tgrelid oid, tgparentid oid, tgname name, tgfoid oid, tgtype int2, tgenabled "char", tgisinternal bool, tgconstrrelid oid, tgconstrindid oid, tgconstraint oid, tgdeferrable bool, tginitdeferred bool, tgnargs int2, tgattr int2vector, tgargs bytea, tgqual text, tgoldtable name, tgnewtable name`, rows: pgTrigger},
	empty("pg_rewrite", `oid oid, rulename name, ev_class oid, ev_type "char", ev_enabled "char", is_instead bool, ev_qual text, ev_action text`),
	empty("pg_rules", "schemaname name, tablename name, rulename name, definition text"),
	{schema: pgCatalog, name: "pg_policy", columns: `oid oid, polname name, polrelid oid, polcmd "char", polpermissive bool, polroles oid[], polqual text, polwithcheck text`, rows: pgPolicy},
	empty("pg_statistic_ext", "oid oid, stxrelid oid, stxname name, stxnamespace oid, stxowner oid, stxstattarget int4, stxkeys int2vector, stxkind text[], stxexprs text"),
	empty("pg_publication", "oid oid, pubname name, pubowner oid, puballtables bool, pubinsert bool, pubupdate bool, pubdelete bool, pubtruncate bool, pubviaroot bool"),
	empty("pg_publication_rel", "oid oid, prpubid oid, prrelid oid, prqual text, prattrs int2vector"),
	empty("pg_publication_namespace", "oid oid, pnpubid oid, pnnspid oid"),
	empty("pg_foreign_table", "ftrelid oid, ftserver oid, ftoptions text[]"),
	empty("pg_foreign_server", "oid oid, srvname name, srvowner oid, srvfdw oid, srvtype text, srvversion text, srvacl text[], srvoptions text[]"),
	empty("pg_foreign_data_wrapper", "oid oid, fdwname name, fdwowner oid, fdwhandler oid, fdwvalidator oid, fdwacl text[], fdwoptions text[]"),
	empty("pg_user_mapping", "oid oid, umuser oid, umserver oid, umoptions text[]"),
	{schema: pgCatalog, name: "pg_extension", columns: "oid oid, extname name, extowner oid, extnamespace oid, extrelocatable bool, extversion text, extconfig oid[], extcondition text[]", rows: pgExtension},
	{schema: pgCatalog, name: "pg_available_extensions", columns: "name name, default_version text, installed_version text, comment text", rows: pgAvailableExtensions},
	empty("pg_conversion", "oid oid, conname name, connamespace oid, conowner oid, conforencoding int4, contoencoding int4, conproc oid, condefault bool"),
	{schema: pgCatalog, name: "pg_language", columns: "oid oid, lanname name, lanowner oid, lanispl bool, lanpltrusted bool, lanplcallfoid oid, laninline oid, lanvalidator oid, lanacl text[]", rows: pgLanguage},
	empty("pg_event_trigger", `oid oid, evtname name, evtevent name, evtowner oid, evtfoid oid, evtenabled "char", evttags text[]`),
	empty("pg_subscription", "oid oid, subdbid oid, subname name, subowner oid, subenabled bool, subbinary bool, substream bool, subtwophasestate text, subdisableonerr bool, subskiplsn text, subconninfo text, subslotname name, subsynccommit text, subpublications text[]"),
	empty("pg_amop", `oid oid, amopfamily oid, amoplefttype oid, amoprighttype oid, amopstrategy int2, amoppurpose "char", amopopr oid, amopmethod oid, amopsortfamily oid`),
	empty("pg_amproc", "oid oid, amprocfamily oid, amproclefttype oid, amprocrighttype oid, amprocnum int2, amproc regproc"),
	empty("pg_ts_config", "oid oid, cfgname name, cfgnamespace oid, cfgowner oid, cfgparser oid"), empty("pg_ts_dict", "oid oid, dictname name, dictnamespace oid, dictowner oid, dicttemplate oid, dictinitoption text"),
	empty("pg_ts_parser", "oid oid, prsname name, prsnamespace oid, prsstart regproc, prstoken regproc, prsend regproc, prsheadline regproc, prslextype regproc"),
	empty("pg_ts_template", "oid oid, tmplname name, tmplnamespace oid, tmplinit regproc, tmpllexize regproc"),
	{schema: pgCatalog, name: "pg_opclass", columns: "oid oid, opcmethod oid, opcname name, opcnamespace oid, opcowner oid, opcfamily oid, opcintype oid, opcdefault bool, opckeytype oid", rows: pgOperatorClasses},
	empty("pg_opfamily", "oid oid, opfmethod oid, opfname name, opfnamespace oid, opfowner oid"),
	{schema: pgCatalog, name: "pg_aggregate", columns: `aggfnoid regproc, aggkind "char", aggnumdirectargs int2, aggtransfn regproc, aggfinalfn regproc, aggsortop oid, aggtranstype oid,
		aggcombinefn regproc, aggserialfn regproc, aggdeserialfn regproc, aggmtransfn regproc, aggminvtransfn regproc, aggmfinalfn regproc, aggfinalextra bool=f, aggmfinalextra bool=f,
		aggfinalmodify "char"=r, aggmfinalmodify "char"=r, aggtransspace int4=0, aggmtranstype oid=0, aggmtransspace int4=0, agginitval text, aggminitval text`, rows: pgAggregate},
	{schema: pgCatalog, name: "pg_default_acl", columns: `oid oid, defaclrole oid, defaclnamespace oid, defaclobjtype "char", defaclacl text[]`, rows: pgDefaultACL},
	empty("pg_shdepend", `dbid oid, classid oid, objid oid, objsubid int4, refclassid oid, refobjid oid, deptype "char"`),
	{schema: pgCatalog, name: "pg_shdescription", columns: "objoid oid, classoid oid, description text", rows: databaseComments},
	empty("pg_seclabel", "objoid oid, classoid oid, objsubid int4, provider text, label text"),
	empty("pg_seclabels", "objoid oid, classoid oid, objsubid int4, objtype text, objnamespace oid, objname text, provider text, label text"),
	empty("pg_shseclabel", "objoid oid, classoid oid, provider text, label text"),
	{schema: pgCatalog, name: "pg_db_role_setting", columns: "setdatabase oid, setrole oid, setconfig text[]", rows: pgRoleSettings},
	{schema: pgCatalog, name: "pg_locks", rows: lockRows, columns: "locktype text, database oid, relation oid, page int4, tuple int2, virtualxid text, transactionid int8, classid oid, objid oid, objsubid int2, virtualtransaction text, pid int4, mode text, granted bool, fastpath bool, waitstart timestamptz"},
	{schema: pgCatalog, name: "pg_prepared_statements", columns: "name text, statement text, prepare_time timestamptz, parameter_types regtype[], from_sql bool", rows: func(w *writer) {
		for _, p := range w.Prepared {
			params := make([]types.Datum, len(p.Params))
			for i, t := range p.Params {
				if t != nil {
					params[i] = types.OID{ID: t.OID, Name: t.String()}
				}
			}
			w.add("name", p.Name, "statement", p.Text, "parameter_types", types.NewArray(types.RegTypeType, params), "from_sql", p.FromSQL)
		}
	}},
	{schema: pgCatalog, name: "pg_cursors", rows: cursorRows, columns: "name text, statement text, is_holdable bool, is_binary bool, is_scrollable bool, creation_time timestamptz"},
	empty("pg_prepared_xacts", "transaction int8, gid text, prepared timestamptz, owner name, database name"),
	{schema: pgCatalog, name: "pg_stat_activity", rows: activityRows, columns: "datid oid, datname name, pid int4, usesysid oid, usename name, application_name text, client_addr inet, client_hostname text, client_port int4, backend_start timestamptz, xact_start timestamptz, query_start timestamptz, state_change timestamptz, wait_event_type text, wait_event text, state text, backend_xid int8, backend_xmin int8, query text, backend_type text"},
	empty("pg_stat_user_tables", "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, idx_scan int8, idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, n_live_tup int8, n_dead_tup int8"),
}

// empty is a table of pg_catalog without rows.
func empty(name, columns string) *definition {
	return &definition{schema: pgCatalog, name: name, columns: columns, rows: nothing}
}

const roleColumns = `oid oid, rolname name, rolsuper bool, rolinherit bool=t, rolcreaterole bool, rolcreatedb bool, rolcatupdate bool=f, rolcanlogin bool, rolreplication bool=f, rolconnlimit int4=-1,
	rolpassword text, rolvaliduntil timestamptz, rolbypassrls bool=f, rolconfig text[]`

func validUntil(r *catalog.Role) types.Datum {
	if r.ValidUntil == nil {
		return nil
	}
	return *r.ValidUntil
}

// roleRows writes pg_roles and pg_authid. Without showVerifiers it also hides who has a password.
func roleRows(w *writer, showVerifiers bool) {
	for _, r := range w.Catalog.Roles() {
		var password types.Datum
		if !showVerifiers {
			password = types.String("********")
		} else if r.Verifier != "" {
			password = types.String(r.Verifier)
		}
		w.add("oid", roleOID(r.Name), "rolname", r.Name, "rolsuper", w.Catalog.IsAdmin(r.Name), "rolcreaterole", r.CreateRole, "rolcreatedb", r.CreateDB, "rolcanlogin", r.Login,
			"rolbypassrls", r.BypassesRowSecurity(), "rolpassword", password, "rolvaliduntil", validUntil(r),
			"rolinherit", !r.HasOption("NOINHERIT"), "rolreplication", r.HasOption("REPLICATION"), "rolconnlimit", r.ConnectionLimit(),
			"rolconfig", configArray(r.Settings[0]))
	}
}

func pgRoleSettings(w *writer) {
	add := func(database catalog.ID, role uint32, list []catalog.Field) {
		if len(list) > 0 {
			w.add("setdatabase", database, "setrole", role, "setconfig", configArray(list))
		}
	}
	for _, r := range w.Catalog.Roles() {
		add(0, roleOID(r.Name), r.Settings[0])
	}
	for _, d := range w.Catalog.Databases() {
		add(d.ID, 0, d.Settings)
		for _, r := range w.Catalog.Roles() {
			add(d.ID, roleOID(r.Name), r.Settings[d.ID])
		}
	}
}

// configArray returns settings as an array of name=value, or NULL if there are none.
func configArray(list []catalog.Field) types.Datum {
	if len(list) == 0 {
		return nil
	}
	items := make([]types.Datum, len(list))
	for i, f := range list {
		items[i] = types.String(f.Name + "=" + f.Value)
	}
	return types.NewArray(types.StringType, items)
}
