/** Productions for the lists after `group by`, `partition by` and `order by`. */
import { invalidOperation } from '@tdnode/common';
import type { Expression, OrderItem } from '../ast/query.ts';
import type { Cursor } from './cursor.ts';

/**
 * The most keys of `group by`, `partition by` and `order by`. Each is searched for among the items,
 * and compared for every row.
 */
const MAX_KEYS = 128;

/** 'by' item (',' item)* — after `group`, `partition` and `order` */
export function parseBy<T>(cursor: Cursor, parse: (cursor: Cursor) => T): T[] {
  cursor.expectKeyword('by');
  let count = 0;
  return cursor.list((at) => {
    checkKeyCount(++count);
    return parse(at);
  });
}

/** Throws TaosError if a clause has too many keys. */
export function checkKeyCount(count: number): void {
  if (count > MAX_KEYS)
    throw invalidOperation('too many columns in group/order by', `at most ${MAX_KEYS}`);
}

/** orderItem ::= key ('asc' | 'desc')? ('nulls' ('first' | 'last'))? */
export function parseOrderItem(
  cursor: Cursor,
  parseKey: (cursor: Cursor) => Expression,
): OrderItem {
  const expression = parseKey(cursor);
  const { start } = expression;
  const descending = cursor.optionalKeyword('desc');
  if (!descending) cursor.optionalKeyword('asc');
  if (!cursor.atWord('nulls')) return { expression, descending, start, end: cursor.previousEnd };
  cursor.next();
  const nulls = cursor.atWord('first') ? 'first' : 'last';
  cursor.expectWord(nulls);
  return { expression, descending, nulls, start, end: cursor.previousEnd };
}
