/** PostgreSQL's functions and operators, as expressions over TDnode's functions and the catalog. */
import { POSTGRES_RESERVED, type Call, type Expression } from '@tdnode/sql';
import { pathItem } from '../session/search-path.ts';
import { binary, castTo, literal, literalText, refusal, requireText } from './nodes.ts';
import type { Scope } from './scope.ts';

/**
 * The template for a value in the row of a catalog table whose key is `_1`. The inner select
 * renames the columns, which would otherwise hide those that the argument names.
 */
export function lookUp(value: string, table: string, key = 'oid'): string {
  return `(select _value from (select ${value} as _value, ${key} as _key from pg_catalog.${table}) _row where _key = _1)`;
}

const MODIFIER = `case when _2 >= 4 and _1 = 1700 then '(' || ((_2 - 4) >> 16) || ',' || ((_2 - 4) & 65535) || ')'
  when _2 >= 4 and _1 in (1042, 1043) then '(' || (_2 - 4) || ')' else '' end`;
const IS_BARE = `_1 ~ '^[a-z_][a-z0-9_]*$' and _1 not in ('${POSTGRES_RESERVED.join("', '")}')`;
const ARRAY_ITEM = String.raw`case when _1 is null then 'NULL' when _1::text !~* '[\s,{}"\\]|^(null)?$' then _1::text
  else '"' || replace(replace(_1::text, '\', '\\'), '"', '\"') || '"' end`;

/** Templates by name, with the fewest and the most arguments. */
const TEMPLATES: ReadonlyMap<string, readonly [least: number, most: number, template: string]> =
  new Map(
    Object.entries({
      '->>': [2, 2, 'case when (_1 -> _2) is not null then (_1 -> _2)::text end'],
      '~~': [2, 2, '_1 like _2'],
      '~~*': [2, 2, '_1 ilike _2'],
      _array_item: [1, 1, ARRAY_ITEM],
      _text: [1, 1, '_1::text'],
      character_length: [1, 1, 'char_length(_1)'],
      current_catalog: [0, 0, 'database()'],
      current_database: [0, 0, 'database()'],
      current_role: [0, 0, 'current_user()'],
      current_schema: [0, 0, 'database()'],
      date_bin: [3, 3, 'time_bucket(_1, _2, _3)'],
      extract: [2, 2, 'date_part(_1, _2)'],
      format_type: [2, 2, `${lookUp('_sql_name', 'pg_type')} || ${MODIFIER}`],
      localtimestamp: [0, 0, 'now()'],
      obj_description: [1, 2, lookUp('description', 'pg_description', 'objoid')],
      octet_length: [1, 1, 'length(_1::binary)'],
      pg_client_encoding: [0, 0, "current_setting('client_encoding')"],
      pg_encoding_to_char: [1, 1, "case _1 when 6 then 'UTF8' end"],
      pg_function_is_visible: [1, 1, lookUp('true', 'pg_proc')],
      pg_get_userbyid: [1, 1, lookUp('rolname', 'pg_roles')],
      pg_get_viewdef: [
        1,
        2,
        lookUp('definition', '_regclass', 'spelling').replace('= _1', '= _1::text'),
      ],
      pg_is_in_recovery: [0, 0, 'false'],
      pg_relation_is_publishable: [1, 1, 'false'],
      pg_table_is_visible: [1, 1, lookUp('_is_visible', 'pg_class')],
      pg_type_is_visible: [1, 1, lookUp('true', 'pg_type')],
      quote_ident: [
        1,
        1,
        `case when ${IS_BARE} then _1 else '"' || replace(_1, '"', '""') || '"' end`,
      ],
      quote_literal: [1, 1, "'''' || replace(_1::text, '''', '''''') || ''''"],
      session_user: [0, 0, 'current_user()'],
      statement_timestamp: [0, 0, 'now()'],
      user: [0, 0, 'current_user()'],
      version: [0, 0, "'PostgreSQL ' || current_setting('server_version') || ' on TDnode'"],
    } as const),
  );

/** Functions that describe what TDnode does not have or record. PostgreSQL too gives NULL for a missing object. */
const ALWAYS_NULL: ReadonlySet<string> = new Set([
  'col_description',
  'pg_database_size',
  'pg_get_constraintdef',
  'pg_get_expr',
  'pg_get_function_arguments',
  'pg_get_function_result',
  'pg_get_indexdef',
  'pg_get_partkeydef',
  'pg_get_ruledef',
  'pg_get_serial_sequence',
  'pg_get_statisticsobjdef_columns',
  'pg_get_triggerdef',
  'pg_relation_size',
  'pg_table_size',
  'pg_total_relation_size',
  'shobj_description',
]);

/** Throws TaosError unless a scalar call has such a number of arguments, and no clauses. */
export function checkCall(call: Call, least: number, most: number): void {
  const { name, args } = call;
  if (args.length < least || args.length > most)
    throw refusal(
      `${name} takes ${least === most ? least : `${least} to ${most}`} arguments, not ${args.length}`,
      call,
    );
  if ((call.distinct ?? call.filter ?? call.within ?? call.over) !== undefined)
    throw refusal(`${name} is not an aggregate`, call);
}

/** Translates a call whose arguments are translated. TDnode's own functions stay as they are. */
export function translateCall(call: Call, scope: Scope): Expression {
  const { name, args } = call;
  const definition = TEMPLATES.get(name);
  if (definition !== undefined) {
    checkCall(call, definition[0], definition[1]);
    return scope.expand(definition[2], args);
  }
  if (ALWAYS_NULL.has(name) || (name === 'pg_size_pretty' && args[0]?.kind === 'null'))
    return literal(null, call);
  if (name === 'pg_backend_pid') return literal(scope.session.pid, call);
  if (name === 'current_setting') return currentSetting(call, scope);
  if (name === '~' || name === '~*') return regexTest(call);
  if (
    name === 'has_database_privilege' &&
    literalText(args[1] ?? call)?.toLowerCase() === 'connect'
  )
    return scope.expand('_1 in (select datname from pg_catalog.pg_database)', args);
  if (name === 'btrim') return { ...call, name: 'trim' };
  const isUnitUnknown =
    /^date_(?:part|trunc)$|^time_bucket$/.test(name) &&
    args[0]?.kind === 'string' &&
    scope.session.hasPlaceholder?.(args[0]);
  return isUnitUnknown
    ? { ...call, args: args.with(0, literal(name === 'time_bucket' ? '1 day' : 'day', call)) }
    : call;
}

function currentSetting(call: Call, { session }: Scope): Expression {
  checkCall(call, 1, 2);
  const [name, mayBeMissing] = call.args.map((arg) => requireText(arg, call.name));
  // Clients compare the path with the catalog, which has no schema public.
  if (name === 'search_path' && session.database !== undefined)
    return literal(pathItem(session.database), call);
  const value = session.settings().get(name?.toLowerCase() ?? '');
  if (value !== undefined || mayBeMissing === 't' || session.hasPlaceholder?.(call))
    return literal(value ?? null, call);
  throw refusal(`there is no setting ${name}`, call);
}

/** In PostgreSQL, `.` matches a line feed too. */
function regexTest(call: Call): Expression {
  const [text, pattern] = call.args;
  if (pattern!.kind === 'null') return castTo('bool', pattern!);
  const flags = call.name === '~*' ? '(?is)' : '(?s)';
  return {
    ...call,
    name: 'regexp_matches',
    args: [text!, binary('||', literal(flags, call), pattern!)],
  };
}
