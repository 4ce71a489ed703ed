/** The parameters of a request that change which series its lines belong to. */
import { POLICY_TAG, isDefaultPolicy } from '@tdnode/influxql';
import { seriesKey, type ReadKey } from '@tdnode/taosc';
import { readSeriesKey } from './key-reader.ts';

/** Reads keys that have `prefix` before them, which keeps them apart from the same lines sent without these parameters. */
export interface KeyRewrite {
  readonly prefix: Uint8Array;
  readonly readKey: ReadKey;
}

/**
 * A retention policy other than the default becomes a tag, so that its points do not replace the default policy's. The value of the
 * tag `tableTag` names the child table (taosAdapter's `table_name_key`). undefined if neither applies.
 */
export function keyRewriteOf(policy: string, tableTag: string): KeyRewrite | undefined {
  const isDefault = isDefaultPolicy(policy);
  if (isDefault && tableTag === '') return undefined;
  const prefix = Buffer.from(`\n#${JSON.stringify([isDefault ? '' : policy, tableTag])}`);
  const readKey: ReadKey = (bytes, from, to) => {
    const sent = readSeriesKey(bytes, from + prefix.length, to);
    if (typeof sent === 'string') return sent;
    const key = seriesKey(
      sent.measurement,
      isDefault ? sent.tags : [...sent.tags, [POLICY_TAG, policy]],
    );
    const table = sent.tags.find(([name]) => name === tableTag)?.[1];
    if (typeof key === 'string' || table === undefined) return key;
    return { ...key, table: isDefault ? table : `${table}_${policy}` };
  };
  return { prefix, readKey };
}
