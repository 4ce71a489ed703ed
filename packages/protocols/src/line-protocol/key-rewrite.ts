/** The parameters of a request that change which series its lines belong to. */
import { POLICY_TAG, isDefaultPolicy, seriesKey, type ReadKey } from '@tdnode/coordinator';
import { BadRequestError } from '../failure.ts';
import { readSeriesKey } from './key-reader.ts';

/** Characters of each parameter, which is copied for every line. */
const MAX_LENGTH = 512;

/**
 * Reads keys that have `prefix` before them, which keeps them apart from the same lines sent
 * without these parameters.
 */
export interface KeyRewrite {
  readonly prefix: Uint8Array;
  readonly readKey: ReadKey;
}

/**
 * A retention policy other than the default becomes a tag, so that its points do not replace the
 * default policy's. The value of the tag `tableTag` names the child table (taosAdapter's
 * `table_name_key`). undefined if neither applies. Throws BadRequestError.
 */
export function keyRewriteOf(policy: string, tableTag: string): KeyRewrite | undefined {
  const isDefault = isDefaultPolicy(policy);
  if (isDefault && tableTag === '') return undefined;
  if (policy.length > MAX_LENGTH || tableTag.length > MAX_LENGTH)
    throw new BadRequestError(`rp and table_name_key are limited to ${MAX_LENGTH} characters`);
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
