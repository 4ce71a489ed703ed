/** The tables of PostgreSQL 15's `pg_catalog`, in the form that `columnsOf` reads. */
export const CATALOG_TABLES: Readonly<Record<string, string>> = {
  pg_aggregate: `aggfnoid:regproc aggkind:char aggnumdirectargs:int2 aggtransfn:regproc
    aggfinalfn:regproc aggcombinefn:regproc aggserialfn:regproc aggdeserialfn:regproc
    aggmtransfn:regproc aggminvtransfn:regproc aggmfinalfn:regproc aggfinalextra:bool
    aggmfinalextra:bool aggfinalmodify:char aggmfinalmodify:char aggsortop:oid aggtranstype:oid
    aggtransspace:int4 aggmtranstype:oid aggmtransspace:int4 agginitval aggminitval`,
  pg_am: `oid:oid amname amhandler:regproc amtype:char`,
  pg_amop: `oid:oid amopfamily:oid amoplefttype:oid amoprighttype:oid amopstrategy:int2
    amoppurpose:char amopopr:oid amopmethod:oid amopsortfamily:oid`,
  pg_amproc: `oid:oid amprocfamily:oid amproclefttype:oid amprocrighttype:oid amprocnum:int2
    amproc:regproc`,
  pg_attrdef: `oid:oid adrelid:oid adnum:int2 adbin`,
  pg_attribute: `attrelid:oid attname atttypid:oid attstattarget:int4 attlen:int2 attnum:int2
    attndims:int4 attcacheoff:int4 atttypmod:int4 attbyval:bool attalign:char attstorage:char
    attcompression:char attnotnull:bool atthasdef:bool atthasmissing:bool attidentity:char
    attgenerated:char attisdropped:bool attislocal:bool attinhcount:int4 attcollation:oid
    attacl:array attoptions:array attfdwoptions:array attmissingval:array`,
  pg_auth_members: `roleid:oid member:oid grantor:oid admin_option:bool`,
  pg_authid: `oid:oid rolname rolsuper:bool rolinherit:bool rolcreaterole:bool rolcreatedb:bool
    rolcanlogin:bool rolreplication:bool rolbypassrls:bool rolconnlimit:int4 rolpassword
    rolvaliduntil:time`,
  pg_cast: `oid:oid castsource:oid casttarget:oid castfunc:oid castcontext:char castmethod:char`,
  pg_class: `oid:oid relname relnamespace:oid reltype:oid reloftype:oid relowner:oid relam:oid
    relfilenode:oid reltablespace:oid relpages:int4 reltuples:float4 relallvisible:int4
    reltoastrelid:oid relhasindex:bool relisshared:bool relpersistence:char relkind:char
    relnatts:int2 relchecks:int2 relhasrules:bool relhastriggers:bool relhassubclass:bool
    relrowsecurity:bool relforcerowsecurity:bool relispopulated:bool relreplident:char
    relispartition:bool relrewrite:oid relfrozenxid:int8 relminmxid:int8 relacl:array
    reloptions:array relpartbound`,
  pg_collation: `oid:oid collname collnamespace:oid collowner:oid collprovider:char
    collisdeterministic:bool collencoding:int4 collcollate collctype colliculocale collversion`,
  pg_constraint: `oid:oid conname connamespace:oid contype:char condeferrable:bool condeferred:bool
    convalidated:bool conrelid:oid contypid:oid conindid:oid conparentid:oid confrelid:oid
    confupdtype:char confdeltype:char confmatchtype:char conislocal:bool coninhcount:int4
    connoinherit:bool conkey:array confkey:array conpfeqop:array conppeqop:array conffeqop:array
    confdelsetcols:array conexclop:array conbin`,
  pg_conversion: `oid:oid conname connamespace:oid conowner:oid conforencoding:int4
    contoencoding:int4 conproc:regproc condefault:bool`,
  pg_database: `oid:oid datname datdba:oid encoding:int4 datlocprovider:char datistemplate:bool
    datallowconn:bool datconnlimit:int4 datfrozenxid:int8 datminmxid:int8 dattablespace:oid
    datcollate datctype daticulocale datcollversion datacl:array`,
  pg_db_role_setting: `setdatabase:oid setrole:oid setconfig:array`,
  pg_default_acl: `oid:oid defaclrole:oid defaclnamespace:oid defaclobjtype:char defaclacl:array`,
  pg_depend: `classid:oid objid:oid objsubid:int4 refclassid:oid refobjid:oid refobjsubid:int4
    deptype:char`,
  pg_description: `objoid:oid classoid:oid objsubid:int4 description:long`,
  pg_enum: `oid:oid enumtypid:oid enumsortorder:float4 enumlabel`,
  pg_event_trigger: `oid:oid evtname evtevent evtowner:oid evtfoid:oid evtenabled:char
    evttags:array`,
  pg_extension: `oid:oid extname extowner:oid extnamespace:oid extrelocatable:bool extversion
    extconfig:array extcondition:array`,
  pg_foreign_data_wrapper: `oid:oid fdwname fdwowner:oid fdwhandler:oid fdwvalidator:oid
    fdwacl:array fdwoptions:array`,
  pg_foreign_server: `oid:oid srvname srvowner:oid srvfdw:oid srvtype srvversion srvacl:array
    srvoptions:array`,
  pg_foreign_table: `ftrelid:oid ftserver:oid ftoptions:array`,
  pg_index: `indexrelid:oid indrelid:oid indnatts:int2 indnkeyatts:int2 indisunique:bool
    indnullsnotdistinct:bool indisprimary:bool indisexclusion:bool indimmediate:bool
    indisclustered:bool indisvalid:bool indcheckxmin:bool indisready:bool indislive:bool
    indisreplident:bool indkey:array indcollation:array indclass:array indoption:array indexprs
    indpred`,
  pg_inherits: `inhrelid:oid inhparent:oid inhseqno:int4 inhdetachpending:bool`,
  pg_init_privs: `objoid:oid classoid:oid objsubid:int4 privtype:char initprivs:array`,
  pg_language: `oid:oid lanname lanowner:oid lanispl:bool lanpltrusted:bool lanplcallfoid:oid
    laninline:oid lanvalidator:oid lanacl:array`,
  pg_largeobject: `loid:oid pageno:int4 data:bytea`,
  pg_largeobject_metadata: `oid:oid lomowner:oid lomacl:array`,
  pg_namespace: `oid:oid nspname nspowner:oid nspacl:array`,
  pg_opclass: `oid:oid opcmethod:oid opcname opcnamespace:oid opcowner:oid opcfamily:oid
    opcintype:oid opcdefault:bool opckeytype:oid`,
  pg_operator: `oid:oid oprname oprnamespace:oid oprowner:oid oprkind:char oprcanmerge:bool
    oprcanhash:bool oprleft:oid oprright:oid oprresult:oid oprcom:oid oprnegate:oid oprcode:regproc
    oprrest:regproc oprjoin:regproc`,
  pg_opfamily: `oid:oid opfmethod:oid opfname opfnamespace:oid opfowner:oid`,
  pg_parameter_acl: `oid:oid parname paracl:array`,
  pg_partitioned_table: `partrelid:oid partstrat:char partnatts:int2 partdefid:oid partattrs:array
    partclass:array partcollation:array partexprs`,
  pg_policy: `oid:oid polname polrelid:oid polcmd:char polpermissive:bool polroles:array polqual
    polwithcheck`,
  pg_proc: `oid:oid proname pronamespace:oid proowner:oid prolang:oid procost:float4 prorows:float4
    provariadic:oid prosupport:regproc prokind:char prosecdef:bool proleakproof:bool
    proisstrict:bool proretset:bool provolatile:char proparallel:char pronargs:int2
    pronargdefaults:int2 prorettype:oid proargtypes:array proallargtypes:array proargmodes:array
    proargnames:array proargdefaults protrftypes:array prosrc probin prosqlbody proconfig:array
    proacl:array`,
  pg_publication: `oid:oid pubname pubowner:oid puballtables:bool pubinsert:bool pubupdate:bool
    pubdelete:bool pubtruncate:bool pubviaroot:bool`,
  pg_publication_namespace: `oid:oid pnpubid:oid pnnspid:oid`,
  pg_publication_rel: `oid:oid prpubid:oid prrelid:oid prqual prattrs:array`,
  pg_range: `rngtypid:oid rngsubtype:oid rngmultitypid:oid rngcollation:oid rngsubopc:oid
    rngcanonical:regproc rngsubdiff:regproc`,
  pg_replication_origin: `roident:oid roname`,
  pg_rewrite: `oid:oid rulename ev_class:oid ev_type:char ev_enabled:char is_instead:bool ev_qual
    ev_action`,
  pg_seclabel: `objoid:oid classoid:oid objsubid:int4 provider label`,
  pg_sequence: `seqrelid:oid seqtypid:oid seqstart:int8 seqincrement:int8 seqmax:int8 seqmin:int8
    seqcache:int8 seqcycle:bool`,
  pg_shdepend: `dbid:oid classid:oid objid:oid objsubid:int4 refclassid:oid refobjid:oid
    deptype:char`,
  pg_shdescription: `objoid:oid classoid:oid description`,
  pg_shseclabel: `objoid:oid classoid:oid provider label`,
  pg_statistic: `starelid:oid staattnum:int2 stainherit:bool stanullfrac:float4 stawidth:int4
    stadistinct:float4 stakind1:int2 stakind2:int2 stakind3:int2 stakind4:int2 stakind5:int2
    staop1:oid staop2:oid staop3:oid staop4:oid staop5:oid stacoll1:oid stacoll2:oid stacoll3:oid
    stacoll4:oid stacoll5:oid stanumbers1:array stanumbers2:array stanumbers3:array
    stanumbers4:array stanumbers5:array stavalues1:array stavalues2:array stavalues3:array
    stavalues4:array stavalues5:array`,
  pg_statistic_ext: `oid:oid stxrelid:oid stxname stxnamespace:oid stxowner:oid stxstattarget:int4
    stxkeys:array stxkind:array stxexprs`,
  pg_statistic_ext_data: `stxoid:oid stxdinherit:bool stxdndistinct stxddependencies stxdmcv
    stxdexpr:array`,
  pg_subscription: `oid:oid subdbid:oid subskiplsn subname subowner:oid subenabled:bool
    subbinary:bool substream:bool subtwophasestate:char subdisableonerr:bool subconninfo subslotname
    subsynccommit subpublications:array`,
  pg_subscription_rel: `srsubid:oid srrelid:oid srsubstate:char srsublsn`,
  pg_tablespace: `oid:oid spcname spcowner:oid spcacl:array spcoptions:array`,
  pg_transform: `oid:oid trftype:oid trflang:oid trffromsql:regproc trftosql:regproc`,
  pg_trigger: `oid:oid tgrelid:oid tgparentid:oid tgname tgfoid:oid tgtype:int2 tgenabled:char
    tgisinternal:bool tgconstrrelid:oid tgconstrindid:oid tgconstraint:oid tgdeferrable:bool
    tginitdeferred:bool tgnargs:int2 tgattr:array tgargs:bytea tgqual tgoldtable tgnewtable`,
  pg_ts_config: `oid:oid cfgname cfgnamespace:oid cfgowner:oid cfgparser:oid`,
  pg_ts_config_map: `mapcfg:oid maptokentype:int4 mapseqno:int4 mapdict:oid`,
  pg_ts_dict: `oid:oid dictname dictnamespace:oid dictowner:oid dicttemplate:oid dictinitoption`,
  pg_ts_parser: `oid:oid prsname prsnamespace:oid prsstart:regproc prstoken:regproc prsend:regproc
    prsheadline:regproc prslextype:regproc`,
  pg_ts_template: `oid:oid tmplname tmplnamespace:oid tmplinit:regproc tmpllexize:regproc`,
  pg_type: `oid:oid typname typnamespace:oid typowner:oid typlen:int2 typbyval:bool typtype:char
    typcategory:char typispreferred:bool typisdefined:bool typdelim:char typrelid:oid
    typsubscript:regproc typelem:oid typarray:oid typinput:regproc typoutput:regproc
    typreceive:regproc typsend:regproc typmodin:regproc typmodout:regproc typanalyze:regproc
    typalign:char typstorage:char typnotnull:bool typbasetype:oid typtypmod:int4 typndims:int4
    typcollation:oid typdefaultbin typdefault typacl:array`,
  pg_user_mapping: `oid:oid umuser:oid umserver:oid umoptions:array`,
};
