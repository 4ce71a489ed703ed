/**
 * Parses the text between `insert into` and `file`: `[db.]table [(columns)] [using supertable
 * [(tags)] tags (…)] [(columns)]`.
 */
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import type { ImportTarget, TableName } from '@tdnode/importer';
import { MASKED_CHAR, masked } from '@tdnode/sql';

/** These patterns apply to the masked text, in which quoted characters are `MASKED_CHAR`. */
const NAME = `[\\w${MASKED_CHAR}]{1,1024}`;
const TABLE = `${NAME}(?:\\.${NAME})?`;
const LIST = String.raw`\([^()]*\)`;
// Backtracking: it is anchored, names are bounded, and no two runs of white space are adjacent.
const TARGET = new RegExp(
  String.raw`^\s*(?<table>${TABLE})\s*(?:(?<before>${LIST})\s*)?` +
    String.raw`(?:(?<using>using\s*(?<supertable>${TABLE})\s*(?:${LIST}\s*)?tags\s*${LIST})\s*(?:(?<after>${LIST})\s*)?)?$`,
  'di',
);

/** `db` is the session's database. Throws TaosError. */
export function parseTarget(text: string, db: string | undefined): ImportTarget {
  const { mask } = masked(text);
  const spans = TARGET.exec(mask)?.indices?.groups;
  if (spans === undefined || (spans['before'] !== undefined && spans['after'] !== undefined))
    throw invalidOperation(
      `expected a table, with an optional column list and USING clause, before FILE: ${text}`,
    );
  const namesIn = ([from, to]: readonly [number, number]): string[] =>
    // Backtracking: `NAME` is bounded.
    Array.from(mask.slice(from, to).matchAll(new RegExp(NAME, 'g')), ({ index, 0: name }) =>
      text.slice(from + index, from + index + name.length),
    ).flatMap(spelled);
  const table = tableName(namesIn(spans['table']!), db);
  const list = spans['before'] ?? spans['after'];
  const using = spans['using'];
  return {
    ...table,
    columns: list === undefined ? undefined : namesIn(list),
    using:
      using === undefined
        ? undefined
        : {
            sql: text.slice(...using),
            supertable: tableName(namesIn(spans['supertable']!), table.db),
          },
  };
}

/** Backquotes keep a name exactly. Other names are lower case, and one pair of quotes may enclose `db.table`. */
function spelled(token: string): string[] {
  if (token.startsWith('`')) return [token.slice(1, -1).replaceAll('``', '`')];
  return token.replaceAll(/['"]/g, '').toLowerCase().split('.');
}

function tableName(names: readonly string[], defaultDb: string | undefined): TableName {
  const db = names.length > 1 ? names[0] : defaultDb;
  if (db === undefined) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
  return { db, name: names.at(-1)! };
}
