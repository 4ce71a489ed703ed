/** The rows of `pg_type`, and those of `pg_proc`, by which clients tell arrays from other types. */
import { postgresTypes, type PostgresType } from '@tdnode/common';
import type { Row } from '../system-table.ts';
import { oidOf } from './oids.ts';
import { OWNER } from './relations.ts';

/** The types whose functions are named like `int4in`, and not like `date_in`. */
const WITHOUT_UNDERSCORE = /^(?:bool|bytea|(?:bp|var)?char|float\d|int\d|name|oid|text)$/;
const FUNCTION_COLUMNS = { typinput: 'in', typoutput: 'out', typreceive: 'recv', typsend: 'send' };
const ALIGNMENT_BY_LENGTH: Readonly<Record<number, string>> = { 1: 'c', 2: 's', 8: 'd', 16: 'd' };
/** The oid of the type `internal`. */
const INTERNAL = '2281';

let types: readonly Row[] | undefined;

/** Each type and its array. */
export function typeRows(): readonly Row[] {
  return (types ??= Object.values(postgresTypes).flatMap((type) => {
    const { name, oid, arrayOid, length, sqlName, category } = type;
    const { isByValue, alignment } = layoutOf(type);
    return [
      {
        ...commonColumns(name),
        oid,
        typname: name,
        typlen: length,
        typbyval: Number(isByValue),
        typalign: alignment,
        typstorage: length < 0 ? 'x' : 'p',
        typcategory: category,
        typarray: arrayOid,
        _sql_name: sqlName,
      },
      {
        ...commonColumns('array'),
        oid: arrayOid,
        typname: `_${name}`,
        typlen: -1,
        typalign: alignment === 'd' ? 'd' : 'i',
        typstorage: 'x',
        typcategory: 'A',
        typelem: oid,
        _sql_name: `${sqlName}[]`,
      },
    ];
  }));
}

/** How PostgreSQL holds the values of a type. */
export function layoutOf({ name, length }: PostgresType): {
  readonly isByValue: boolean;
  readonly alignment: string;
} {
  const isBytes = name === 'name' || name === 'uuid';
  return {
    isByValue: length > 0 && length <= 8,
    alignment: isBytes ? 'c' : (ALIGNMENT_BY_LENGTH[length] ?? 'i'),
  };
}

function commonColumns(stem: string): Row {
  const row: Record<string, Row[string]> = {
    typnamespace: oidOf('schema', 'pg_catalog'),
    typowner: oidOf('role', OWNER),
    typtype: 'b',
    typdelim: ',',
    typtypmod: -1,
    typisdefined: 1,
  };
  for (const [column, suffix] of Object.entries(FUNCTION_COLUMNS)) {
    const name = WITHOUT_UNDERSCORE.test(stem) ? stem + suffix : `${stem}_${suffix}`;
    row[column] = name;
    row[`_${column}`] = oidOf('function', name);
  }
  return row;
}

/** The function that receives each type. */
export function functionRows(): Row[] {
  const byFunction = new Map(typeRows().map((type) => [type['typreceive'], type]));
  return Array.from(byFunction, ([proname, type]) => ({
    oid: type['_typreceive'],
    proname,
    pronamespace: type['typnamespace'],
    proowner: type['typowner'],
    prokind: 'f',
    provolatile: 's',
    proparallel: 's',
    pronargs: 1,
    proargtypes: INTERNAL,
    prorettype: type['typcategory'] === 'A' ? 0 : type['oid'],
    prosrc: proname,
  }));
}
