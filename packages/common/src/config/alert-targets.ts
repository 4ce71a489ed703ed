/**
 * The `alertTarget` lines of taos.cfg. `Config.alertTarget` holds the valid ones, one per line. A
 * URL may contain secrets, so no message quotes it.
 */
import type { Config } from './parameters.ts';
import { alertParameters } from './table/alerts.ts';

/** A receiver of notifications. */
export interface AlertTarget {
  /**
   * In lower case, because SQL statements refer to the target by name and SQL lower-cases names.
   */
  readonly name: string;
  readonly kind: 'alertmanager' | 'webhook';
  readonly url: string;
}

const TARGETS_MAX = 32;

/** Whether a word can name a target. */
export function isTargetName(word: string): boolean {
  return /^[a-z_]\w{0,63}$/iu.test(word);
}

/** The configured targets, in the order of their lines. */
export function alertTargetsOf({ alertTarget }: Pick<Config, 'alertTarget'>): AlertTarget[] {
  if (alertTarget === '') return [];
  return alertTarget.split('\n').map((line) => {
    const [name, kind, url] = line.split(' ') as [string, AlertTarget['kind'], string];
    return { name, kind, url };
  });
}

/**
 * Validates the words after `alertTarget` on one line. Returns the given `alertTarget` (the targets
 * so far) with the new target appended, or a description of the problem.
 */
export function withAlertTarget(
  alertTarget: string,
  words: readonly string[],
): { readonly alertTarget: string } | { readonly problem: string } {
  const [name = '', kind = ''] = words.map((word) => word.toLowerCase());
  const known = alertTargetsOf({ alertTarget });
  if (words.length !== 3 || (kind !== 'alertmanager' && kind !== 'webhook'))
    return { problem: 'expected a name, then alertmanager or webhook, then a URL' };
  if (!isTargetName(name))
    return { problem: 'the name must be a letter or _ and up to 63 letters, digits or _' };
  if (known.some((target) => target.name === name))
    return { problem: 'an earlier line has this name' };
  if (known.length >= TARGETS_MAX) return { problem: `at most ${TARGETS_MAX} targets are allowed` };
  const url = URL.canParse(words[2]!) ? new URL(words[2]!) : undefined;
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:')
    return { problem: 'expected a valid http or https URL; write # as %23' };
  const { maxLength } = alertParameters.alertTarget;
  if (url.href.length > maxLength) return { problem: `the URL has more than ${maxLength} bytes` };
  const line = `${name} ${kind} ${url.href}`;
  return { alertTarget: alertTarget === '' ? line : `${alertTarget}\n${line}` };
}
