/** PostgreSQL's functions and operators, as expressions over TDnode's functions and the catalog. */
import type { Call, Expression } from '@tdnode/sql';
import { pathItem } from '../session/search-path.ts';
import { CATALOG_TEMPLATES, translateCatalogCall } from './catalog-functions.ts';
import { castTo, hasParameter, literal, refusal, requireText } from './nodes.ts';
import type { Scope } from './scope.ts';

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
  const ofCatalog = translateCatalogCall(call, scope);
  if (ofCatalog !== undefined) return ofCatalog;
  if (name === 'pg_backend_pid') return literal(scope.session.pid, call);
  if (name === 'current_setting') return currentSetting(call, scope);
  if (name === '~' || name === '~*') return regexTest(call);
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

function regexTest(call: Call): Expression {
  const flags = literal(call.name === '~*' ? 'i' : 'c', call);
  return { ...call, name: 'regexp_like', args: [...call.args, flags] };
}
