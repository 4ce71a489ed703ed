import { parseTableName } from '@tdnode/sql';
import { unsupported } from '../insert/syntax.ts';
import { Targets } from '../insert/target.ts';
import type { PreparedStatement, StatementHost } from './statement.ts';
import { command, type Words } from './words.ts';

/**
 * `create index [if not exists] [name] on table (column, …)`, after its first word. Rows are found by
 * their time and tags anyway, so such an index adds nothing. pandas asks for one with every frame.
 */
export function prepareCreateIndex(
  words: Words,
  host: StatementHost,
): PreparedStatement | undefined {
  if (!words.take('index')) return undefined;
  words.take('if', 'not', 'exists');
  if (words.word !== 'on') words.name();
  words.requireAny('on');
  const table = parseTableName(words);
  const keys = words.listInParens(() => {
    const key = { start: words.start, name: words.name() };
    words.takeAny('asc', 'desc');
    return key;
  });
  return command(async () => {
    const { columns, tags } = (await Targets.current(table, host)).schema;
    const indexed = new Set([columns[0]!, ...tags].map(({ name }) => name));
    const other = keys.find(({ name }) => !indexed.has(name));
    if (other !== undefined)
      throw unsupported(other, `an index on "${other.name}"`, 'rows are found by time and tags');
    return 'CREATE INDEX';
  });
}
