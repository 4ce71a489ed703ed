/** Maps the offline reasons of `show dnodes` to the advice that the console displays. Pure. */
import type { Dnode } from './cluster-state.ts';

/** Kinds of dnode problem; each has a message in every dictionary. */
export type DnodeProblem =
  | 'silent'
  | 'neverCame'
  | 'newMaster'
  | 'version'
  | 'otherData'
  | 'otherCluster'
  | 'clock'
  | 'parameter'
  | 'port'
  | 'diskFull'
  | 'diskDown'
  | 'engine'
  | 'lostVgroup'
  | 'onlyCopy'
  | 'noMaster'
  | 'noRoom'
  | 'leaving'
  | 'unknown';

/** A problem, and the parameter, port or number that its message names. */
export interface Advice {
  readonly problem: DnodeProblem;
  readonly subject: string;
}

const REASON_PATTERNS: readonly (readonly [reason: RegExp, trouble: DnodeProblem])[] = [
  [/^status msg timeout$/u, 'silent'],
  [/^status not received$/u, 'neverCame'],
  [/^status reset by mnode$/u, 'newMaster'],
  [/^version not match$/u, 'version'],
  [/^dnodeId not match$/u, 'otherData'],
  [/^clusterId not match$/u, 'otherCluster'],
  [/^clock not match$/u, 'clock'],
  [/^(\S+) not match$/u, 'parameter'],
  [/^port (\d+) unreachable$/u, 'port'],
  [/^disk full$/u, 'diskFull'],
  [/^disk (?:failed|stalled)$/u, 'diskDown'],
  [/^engine not responding$/u, 'engine'],
  [/^vgroup (\d+) is lost$/u, 'lostVgroup'],
  [/^only copy of vgroup (\d+)$/u, 'onlyCopy'],
  [/^no master of vgroup (\d+)$/u, 'noMaster'],
  [/^no dnode for vgroup (\d+)$/u, 'noRoom'],
  [/^(\d+) vnodes? to move$/u, 'leaving'],
];

/** Full names of the parameters that `show dnodes` abbreviates. */
const parameters: Readonly<Record<string, string>> = {
  mnEqualVn: 'mnodeEqualVnodeNum',
  offThreshold: 'offlineThreshold',
  interval: 'statusInterval',
  maxTabPerVn: 'maxTablesPerVnode',
  maxVgPerDb: 'maxVgroupsPerDb',
};

/** Returns the advice for a dnode, or undefined if it has no problem. */
export function adviceFor({ reason }: Pick<Dnode, 'reason'>): Advice | undefined {
  if (reason === '' || reason === 'drained') return undefined;
  for (const [pattern, problem] of REASON_PATTERNS) {
    const found = pattern.exec(reason);
    if (found === null) continue;
    const subject = found[1] ?? '';
    return { problem, subject: parameters[subject] ?? subject };
  }
  return { problem: 'unknown', subject: reason };
}
