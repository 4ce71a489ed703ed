/** PostgreSQL's functions that describe the objects of its catalog, as subqueries of `pg_catalog`. */
import type { Call, Expression } from '@tdnode/sql';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { asOid, bySpelling, lookUp, objectColumn, relationSpelling } from './catalog-objects.ts';
import { castTo, literal, refusal, requireText } from './nodes.ts';
import type { Scope } from './scope.ts';

const MODIFIER = `case when _2 >= 4 and _1 = 1700 then '(' || ((_2 - 4) >> 16) || ',' || ((_2 - 4) & 65535) || ')'
  when _2 >= 4 and _1 in (1042, 1043) then '(' || (_2 - 4) || ')' else '' end`;

/** Templates by name, with the fewest and the most arguments. */
export const CATALOG_TEMPLATES = {
  format_type: [2, 2, `${lookUp('_sql_name', 'pg_type')} || ${MODIFIER}`],
  getdatabaseencoding: [0, 0, "current_setting('server_encoding')"],
  pg_char_to_encoding: [1, 1, "case upper(_1) when 'UTF8' then 6 end"],
  pg_client_encoding: [0, 0, "current_setting('client_encoding')"],
  pg_encoding_to_char: [1, 1, "case _1 when 6 then 'UTF8' end"],
  pg_function_is_visible: [1, 1, lookUp('true', 'pg_proc')],
  pg_get_userbyid: [1, 1, lookUp('rolname', 'pg_roles')],
  pg_is_in_recovery: [0, 0, 'false'],
  pg_is_other_temp_schema: [1, 1, 'false'],
  pg_my_temp_schema: [0, 0, '0::oid'],
  pg_relation_is_publishable: [1, 1, 'false'],
  pg_table_is_visible: [1, 1, lookUp('_is_visible', 'pg_class')],
  pg_tablespace_location: [1, 1, "''"],
  pg_type_is_visible: [1, 1, lookUp('true', 'pg_type')],
  to_regclass: [1, 1, '_1::regclass'],
  to_regnamespace: [1, 1, '_1::regnamespace'],
  to_regrole: [1, 1, '_1::regrole'],
  to_regtype: [1, 1, '_1::regtype'],
} as const;

/** Functions that describe what TDnode does not have or record. PostgreSQL too gives NULL for a missing object. */
const ALWAYS_NULL: ReadonlySet<string> = new Set(
  `col_description pg_database_size pg_get_constraintdef pg_get_expr pg_get_function_arguments
  pg_get_function_identity_arguments pg_get_function_result pg_get_function_sqlbody
  pg_get_functiondef pg_get_indexdef pg_get_partition_constraintdef pg_get_partkeydef pg_get_ruledef
  pg_get_serial_sequence pg_get_statisticsobjdef pg_get_statisticsobjdef_columns pg_get_triggerdef
  pg_indexes_size pg_relation_filepath pg_relation_size pg_stat_get_numscans pg_table_size
  pg_tablespace_size pg_total_relation_size shobj_description`.split(/\s+/),
);
const VISIBILITY_OF_ABSENT =
  /^pg_(?:collation|conversion|op(?:class|erator|family)|statistics_obj|ts_(?:config|dict|parser|template))_is_visible$/;

/** The type of the object that each function tests. Rights are those of its database. */
const PRIVILEGE_TESTS: ReadonlyMap<string, string> = new Map([
  ['has_any_column_privilege', 'regclass'],
  ['has_column_privilege', 'regclass'],
  ['has_database_privilege', 'regnamespace'],
  ['has_schema_privilege', 'regnamespace'],
  ['has_table_privilege', 'regclass'],
]);
/** Each privilege as a condition on the object's row. */
const PRIVILEGES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    true: ['connect', 'usage'],
    may_read: ['select'],
    may_insert: ['insert'],
    may_write: ['create', 'delete', 'truncate', 'update'],
    false: ['references', 'temp', 'temporary', 'trigger'],
  }).flatMap(([condition, names]) => names.map((name) => [name, condition])),
);

/** Translates a call, with translated arguments, that has no template. Undefined if it is not the catalog's. */
export function translateCatalogCall(call: Call, scope: Scope): Expression | undefined {
  const { name, args } = call;
  if (ALWAYS_NULL.has(name) || (name === 'pg_size_pretty' && args[0]?.kind === 'null'))
    return literal(null, call);
  if (VISIBILITY_OF_ABSENT.test(name)) return castTo('bool', literal(null, call));
  const hasObject = args.length === 1 || args.length === 2;
  if (name === 'pg_get_viewdef' && hasObject)
    return objectColumn('definition', 'regclass', args[0]!, scope);
  if (name === 'obj_description' && hasObject) return descriptionOf(args[0]!, scope);
  const type = PRIVILEGE_TESTS.get(name);
  return type === undefined ? undefined : privilegeTest(call, type, scope);
}

function descriptionOf(oid: Expression, scope: Scope): Expression {
  const spelling = relationSpelling(oid);
  if (spelling === undefined)
    return scope.expand(lookUp('description', 'pg_description', 'objoid'), [asOid(oid, scope)]);
  const described = 'pg_description join pg_catalog._regclass on oid = objoid';
  return bySpelling('description', described, spelling, scope);
}

/** `has_…_privilege([user,] object, [column,] privileges)` is true if any of the privileges is held. */
function privilegeTest(call: Call, type: string, scope: Scope): Expression {
  const { name } = call;
  const [first] = call.args;
  const namesUser = first?.kind === 'call' && first.name === 'current_user';
  const args = call.args.slice(namesUser ? 1 : 0);
  if (args.length !== (name === 'has_column_privilege' ? 3 : 2))
    throw refusal(`${name} takes an object and privileges, and no user but current_user`, call);
  const privileges = requireText(args.at(-1)!, name);
  if (privileges === null) return castTo('bool', literal(null, call));
  const conditions = privileges.split(',').map((written) => {
    const condition = PRIVILEGES.get(written.trim().toLowerCase());
    if (condition !== undefined) return condition;
    throw new PostgresError(SqlState.invalidParameterValue, `there is no privilege ${written}`);
  });
  const anyOf = [...new Set(conditions)].sort().join(' or ');
  // The catalog leaves out the objects on which the user has no right.
  return scope.expand('coalesce(_1, false)', [objectColumn(anyOf, type, args[0]!, scope)]);
}
