import { overflowLabels } from '@tdnode/common';
import { loadAll, Operand } from './operands.ts';
import type { ScalarFunction } from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';
import { isText, typeOf } from './value-types.ts';

const BACKSLASH = 92;

/** Reads one label from a value of `OVERFLOW_TAG`, as remote read does. */
export const labelValue: ScalarFunction = {
  name: 'label_value',
  doc: {
    usage: 'label_value(labels, name)',
    description:
      'The value of a label in a JSON object of strings, such as the tag `_more_labels`. NULL if the object lacks it.',
    example: `select label_value('{"team":"billing"}', 'team') from t1 limit 1`,
  },
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: (args) => (args.every(isText) ? typeOf(args[0]!) : undefined),
  evaluate(args, evaluation) {
    const { from, to } = evaluation;
    const operands = args.map((arg) => new Operand(arg, evaluation));
    const [labels, name] = operands as [Operand, Operand];
    const builder = new TextBuilder(from, to, 0);
    for (let row = from; row < to; row++) {
      const value = loadAll(operands, row) ? valueIn(bytesOf(labels), bytesOf(name)) : undefined;
      if (value === undefined) builder.endNull();
      else {
        builder.appendString(value);
        builder.end();
      }
    }
    return builder.finish();
  },
};

function bytesOf({ bytes, start, end }: Operand): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start);
}

function valueIn(labels: Buffer, name: Buffer): string | undefined {
  // A query may ask for a hundred names, and a search is much cheaper than parsing. Only an escape
  // can hide a name from it.
  if (!labels.includes(name) && !labels.includes(BACKSLASH)) return undefined;
  const wanted = name.toString();
  return overflowLabels(labels.toString()).find(([one]) => one === wanted)?.[1];
}
