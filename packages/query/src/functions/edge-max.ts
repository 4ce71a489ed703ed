/**
 * `first_max(column)` and `last_max(column)`: `first` and `last` with a defined result where
 * several rows have that time.
 */
import type { FunctionDefinition } from './aggregator.ts';
import { Edge } from './edge.ts';
import { first } from './first.ts';
import { last } from './last.ts';

function define(edge: FunctionDefinition): FunctionDefinition {
  const name = `${edge.name}_max`;
  return {
    ...edge,
    name,
    isExpandable: false,
    splits: 'no',
    doc: {
      ...edge.doc,
      usage: `${name}(column)`,
      description: `As \`${edge.name}\`, and the largest value if several tables have a row at that time.`,
      example: `select ${name}(a) from st where ts between 1609459201000 and 1609459201999`,
    },
    create: (call) => new Edge(call, edge === first ? 'first' : 'last', true),
  };
}

export const firstMax = define(first);
export const lastMax = define(last);
