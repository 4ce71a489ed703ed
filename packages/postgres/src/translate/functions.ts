/** PostgreSQL's functions and operators, as expressions over TDnode's functions and the catalog. */
import { POSTGRES_0_3_DIALECT } from '@tdnode/common';
import { POSTGRES_RESERVED, type Call, type Expression } from '@tdnode/sql';
import { pathItem } from '../session/search-path.ts';
import { CATALOG_TEMPLATES, translateCatalogCall } from './catalog-functions.ts';
import { binary, castTo, hasParameter, literal, refusal, requireText } from './nodes.ts';
import type { Scope } from './scope.ts';

const IS_BARE = `_1 ~ '^[a-z_][a-z0-9_]*$' and _1 not in ('${POSTGRES_RESERVED.join("', '")}')`;
const ARRAY_ITEM = String.raw`case when _1 is null then 'NULL' when _printed(_1) !~* '[\s,{}"\\]|^(null)?$' then _printed(_1)
  else '"' || replace(replace(_1::text, '\', '\\'), '"', '\"') || '"' end`;

/** Templates by name, with the fewest and the most arguments. */
const TEMPLATES: ReadonlyMap<string, readonly [least: number, most: number, template: string]> =
  new Map(
    Object.entries({
      ...CATALOG_TEMPLATES,
      '->>': [2, 2, 'case when (_1 -> _2) is not null then (_1 -> _2)::text end'],
      'between symmetric': [3, 3, '_1 between _2 and _3 or _1 between _3 and _2'],
      '~~': [2, 2, '_1 like _2'],
      '~~*': [2, 2, '_1 ilike _2'],
      _array_item: [1, 1, ARRAY_ITEM],
      _printed: [1, 1, 'concat(_1)'],
      _text: [1, 1, 'case when _1 is not null then _printed(_1) end'],
      current_catalog: [0, 0, 'database()'],
      current_database: [0, 0, 'database()'],
      current_role: [0, 0, 'current_user()'],
      current_schema: [0, 0, 'database()'],
      extract: [2, 2, 'pg_extract(_1, _2)'],
      session_user: [0, 0, 'current_user()'],
      statement_timestamp: [0, 0, 'now()'],
      transaction_timestamp: [0, 0, 'now()'],
      user: [0, 0, 'current_user()'],
      version: [0, 0, "'PostgreSQL ' || current_setting('server_version') || ' on TDnode'"],
    } as const),
  );

/** With the results of release 0.3.0, these are other names for TDnode's functions. */
const TEMPLATES_0_3: typeof TEMPLATES = new Map(
  Object.entries({
    _printed: [1, 1, '_1::text'],
    _text: [1, 1, '_1::text'],
    date_bin: [3, 3, 'time_bucket(_1, _2, _3)'],
    extract: [2, 2, 'date_part(_1, _2)'],
    localtimestamp: [0, 0, 'now()'],
    character_length: [1, 1, 'char_length(_1)'],
    octet_length: [1, 1, 'length(_1::binary)'],
    quote_ident: [
      1,
      1,
      `case when ${IS_BARE} then _1 else '"' || replace(_1, '"', '""') || '"' end`,
    ],
    quote_literal: [1, 1, "'''' || replace(_1::text, '''', '''''') || ''''"],
  } as const),
);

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
  const older =
    scope.session.dialect === POSTGRES_0_3_DIALECT ? TEMPLATES_0_3.get(name) : undefined;
  const definition = older ?? TEMPLATES.get(name);
  if (definition !== undefined) {
    checkCall(call, definition[0], definition[1]);
    return scope.expand(definition[2], args);
  }
  const ofCatalog = translateCatalogCall(call, scope);
  if (ofCatalog !== undefined) return ofCatalog;
  if (name === 'pg_backend_pid') return literal(scope.session.pid, call);
  if (name === 'current_setting') return currentSetting(call, scope);
  if (name === '~' || name === '~*') return regexTest(call, scope);
  if (name === 'btrim') return { ...call, name: 'trim' };
  return call;
}

function currentSetting(call: Call, { session }: Scope): Expression {
  checkCall(call, 1, 2);
  if (hasParameter(call)) return castTo('nchar', literal(null, call));
  const [name, mayBeMissing] = call.args.map((arg) => requireText(arg, call.name));
  // Clients compare the path with the catalog, which has no schema public.
  if (name === 'search_path' && session.database !== undefined)
    return literal(pathItem(session.database), call);
  const value = session.settings().get(name?.toLowerCase() ?? '');
  if (value !== undefined || mayBeMissing === 't') return literal(value ?? null, call);
  throw refusal(`there is no setting ${name}`, call);
}

function regexTest(call: Call, { session }: Scope): Expression {
  if (session.dialect !== POSTGRES_0_3_DIALECT)
    return {
      ...call,
      name: 'regexp_like',
      args: [...call.args, literal(call.name === '~*' ? 'i' : 'c', call)],
    };
  const [text, pattern] = call.args;
  if (pattern!.kind === 'null') return castTo('bool', pattern!);
  // In PostgreSQL, `.` matches a line feed too.
  const flags = call.name === '~*' ? '(?is)' : '(?s)';
  return {
    ...call,
    name: 'regexp_matches',
    args: [text!, binary('||', literal(flags, call), pattern!)],
  };
}
