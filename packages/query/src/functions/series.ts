/**
 * Series functions compute, for each row of a table in time order, a value that depends on the
 * preceding rows. They run like a projection (`exec/fragment/run-series.ts`), so there is no state to merge.
 */
import type { SqlType } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { FunctionDefinition, FunctionDoc, ParameterKind, Series } from './aggregator.ts';
import { isNumeric } from './types.ts';

/** The parts of a definition that differ between series functions. */
export interface SeriesParts extends Pick<FunctionDefinition, 'parse' | 'keepsFrom' | 'widened'> {
  readonly name: string;
  readonly parameters?: readonly ParameterKind[];
  readonly optional?: number;
  readonly doc: Pick<FunctionDoc, 'usage' | 'description' | 'example'>;
  readonly accepts?: (type: SqlType) => boolean;
  readonly refusal?: (type: SqlType) => string | undefined;
  readonly result: FunctionDefinition['result'];
  readonly start: (call: FunctionCall) => Series;
}

/** Defines a series function. */
export function seriesFunction(parts: SeriesParts): FunctionDefinition {
  const { name, doc, parameters = [], optional = 0, accepts = isNumeric, refusal } = parts;
  const { parse, keepsFrom, widened } = parts;
  return {
    name,
    isSelector: false,
    family: 'series',
    isExpandable: false,
    parameters,
    optional,
    needsTime: true,
    onSupertables: 'by-name',
    mixesSeries: true,
    order: 'time',
    seesNull: false,
    ofNoRows: null,
    carries: false,
    splits: 'no',
    doc: { ...doc, statistics: 'none' },
    partialColumns: 0,
    accepts: (type) => accepts(type),
    ...(refusal === undefined ? {} : { refusal }),
    ...(parse === undefined ? {} : { parse }),
    ...(keepsFrom === undefined ? {} : { keepsFrom }),
    ...(widened === undefined ? {} : { widened }),
    result: parts.result,
    start: parts.start,
    create: () => {
      throw new Error(`assertion failed: ${name} has no state to merge`);
    },
  };
}
