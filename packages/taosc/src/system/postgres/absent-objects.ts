/** The tables of PostgreSQL's catalog that clients read, for objects that TDnode does not have. All are empty. */
import type { CatalogColumns } from './catalog-table.ts';

const CONSTRAINT =
  'constraint_catalog constraint_schema constraint_name table_catalog table_schema table_name';

/** Their columns, by name. */
export const absentObjects: Readonly<Record<string, CatalogColumns>> = {
  pg_am: { oid: 'oid', text: 'amname amtype' },
  pg_attrdef: { oid: 'oid adrelid', int: 'adnum', text: 'adbin' },
  pg_auth_members: { oid: 'roleid member grantor', bool: 'admin_option' },
  pg_collation: { oid: 'oid collnamespace', text: 'collname' },
  pg_constraint: {
    oid: 'oid connamespace conrelid contypid conindid conparentid confrelid',
    text: 'conname contype confupdtype confdeltype confmatchtype conbin',
    bool: 'condeferrable condeferred convalidated',
    array: 'conkey confkey',
  },
  pg_enum: { oid: 'oid enumtypid', int: 'enumsortorder', text: 'enumlabel' },
  pg_extension: { oid: 'oid extowner extnamespace', text: 'extname extversion' },
  pg_index: {
    oid: 'indexrelid indrelid',
    int: 'indnatts indnkeyatts',
    text: 'indexprs indpred',
    bool: 'indisunique indnullsnotdistinct indisprimary indisexclusion indisclustered indisvalid indisreplident',
    array: 'indkey indcollation indclass indoption',
  },
  pg_indexes: { text: 'schemaname tablename indexname tablespace indexdef' },
  pg_inherits: { oid: 'inhrelid inhparent', int: 'inhseqno', bool: 'inhdetachpending' },
  pg_matviews: { text: 'schemaname matviewname matviewowner definition' },
  pg_opclass: { oid: 'oid', text: 'opcname', bool: 'opcdefault' },
  pg_policy: {
    oid: 'oid polrelid',
    text: 'polname polcmd polqual polwithcheck',
    bool: 'polpermissive',
    array: 'polroles',
  },
  pg_proc: {
    oid: 'oid pronamespace proowner prorettype',
    text: 'proname prokind',
    array: 'proargtypes proallargtypes proargmodes proargnames',
  },
  pg_publication: { oid: 'oid', text: 'pubname', bool: 'puballtables' },
  pg_publication_namespace: { oid: 'oid pnpubid pnnspid' },
  pg_publication_rel: { oid: 'oid prpubid prrelid', text: 'prqual', array: 'prattrs' },
  pg_sequence: {
    oid: 'seqrelid seqtypid seqstart seqincrement seqmax seqmin seqcache',
    bool: 'seqcycle',
  },
  pg_statistic_ext: {
    oid: 'oid stxrelid stxnamespace',
    text: 'stxname',
    int: 'stxstattarget',
    array: 'stxkeys stxkind',
  },
  _standard_key_column_usage: { text: `${CONSTRAINT} column_name`, int: 'ordinal_position' },
  _standard_table_constraints: { text: `${CONSTRAINT} constraint_type` },
};
