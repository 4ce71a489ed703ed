/** The reasons why a rollup cannot answer a query. Warnings give the reason, and plans the remedy too. */
import type { RollupMeta } from '@tdnode/contracts';
import { findFunction } from '../functions/table.ts';

/** Why a rollup cannot answer, and what would let it. The reason calls the query "it". */
export interface Misfit {
  readonly reason: string;
  readonly remedy: string;
}

/** The reasons that depend on the query alone, and not on the rollup. */
export const MISFITS = {
  singleRows: {
    reason: 'it needs single rows',
    remedy: 'aggregate the table itself, in a subquery if it is joined or part of a union',
  },
  rowCondition: {
    reason: 'it has a condition on single rows',
    remedy: 'filter only by time range, tags and tbname',
  },
  rowKeys: {
    reason: 'it groups by the values of rows',
    remedy: 'group only by tags, tbname and time',
  },
  rowWindows: {
    reason: 'its windows depend on the rows',
    remedy: 'use interval windows',
  },
  consecutiveRows: {
    reason: 'it needs consecutive rows',
    remedy: 'use aggregates that carry no value from one window to the next',
  },
  companions: {
    reason: 'it selects other values of the row that a function takes',
    remedy: "select only the function's result, and keys",
  },
  hint: {
    reason: 'it has the hint skip_tsma()',
    remedy: 'remove the hint',
  },
} as const satisfies Record<string, Misfit>;

export function notAligned({ interval, timezone }: RollupMeta): Misfit {
  return {
    reason: "its windows do not consist of the rollup's",
    remedy: `use windows that begin and end where those of interval(${interval}) do in the time zone ${timezone}`,
  };
}

/** `isOfColumn` is false for a call whose argument is an expression. */
export function notStored(name: string, isOfColumn: boolean, rollup: RollupMeta): Misfit {
  const reason = `the rollup does not store ${name}() of that argument`;
  if (findFunction(name)!.stored === undefined)
    return { reason, remedy: 'no rollup can store this function, so use another' };
  if (!isOfColumn)
    return { reason, remedy: 'aggregate a plain column, and compute with the result' };
  return { reason, remedy: `add it with alter tsma ${rollup.name} add function(…)` };
}

export function addedLater(name: string): Misfit {
  return {
    reason: `${name}() of that argument was added after some of them were removed`,
    remedy: 'query a later time range',
  };
}
