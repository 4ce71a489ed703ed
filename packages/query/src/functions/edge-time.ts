/** `first_time(column)` and `last_time(column)`: the time of the row that `first` or `last` takes. */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionDefinition } from './aggregator.ts';
import { Edge } from './edge.ts';
import { storedEdge } from './stored-states.ts';

class EdgeTime extends Edge {
  override result(slots: number): Vector {
    return { kind: 'f64', data: this.times(slots), nullCount: -1 };
  }
}

function define(rule: 'first' | 'last'): FunctionDefinition {
  const name = `${rule}_time`;
  return {
    name,
    isSelector: false,
    family: 'aggregate',
    isExpandable: false,
    parameters: [],
    needsTime: true,
    onSupertables: 'yes',
    order: rule === 'first' ? 'oldest' : 'newest',
    seesNull: false,
    ofNoRows: null,
    carries: false,
    splits: 'no',
    stored: storedEdge(rule),
    doc: {
      usage: `${name}(column)`,
      description: `Time of the ${rule === 'first' ? 'oldest' : 'newest'} non-NULL value.`,
      statistics: 'skips blocks',
      example: `select ${name}(a) from t1`,
    },
    partialColumns: 2,
    timeOf: rule,
    accepts: () => true,
    result: () => ({ type: SqlType.TIMESTAMP, bytes: 8 }),
    create: (call) => new EdgeTime(call, rule),
  };
}

export const firstTime = define('first');
export const lastTime = define('last');
