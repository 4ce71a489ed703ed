/** Decides which tables a pipe sends, given what other pipes bring to its database. Pure. */
import type { PipeOrigin } from '@tdnode/contracts';
import type { TargetStatus } from '../protocol/calls.ts';
import { pipeError } from '../protocol/pipe-error.ts';

/** The tables that a pipe sends. */
export interface Scope {
  /** What the target must know of them, for its own pipes. */
  readonly origins: readonly PipeOrigin[];
  /** Whether the target sends the same tables back, so that its version of a row or tag may be the newer. */
  readonly isShared: boolean;
  /** Whether the target's tables have been copied here under their own names, as to a standby. */
  readonly isMirror: boolean;
  /** Whether it includes a table of this supertable; for a normal table, both names are equal. */
  includes(schema: string, table?: string): boolean;
}

/** Throws if the pipe would close a circle in which rows could return, or be lost. */
export function scopeOf(
  pipe: Omit<PipeOrigin, 'path' | 'isLive'> & { readonly id: number },
  target: Pick<TargetStatus, 'id' | 'pipesCreated'>,
  upstream: readonly PipeOrigin[],
): Scope {
  const { id, prefix, supertable, pipeCreated, withDeletes } = pipe;
  if (target.id === id) throw circle('its target is the database that it copies');
  const passing = upstream.filter((one) => supertable === undefined || covers(one, supertable));
  const returning = passing.filter(({ path }) => path[0] === target.id);
  const circling = returning.filter((one) => target.pipesCreated.includes(one.pipeCreated));
  for (const one of circling) {
    const isDirect = one.path.length === 1;
    if ((isDirect || one.isLive) && (one.prefix === '') !== (prefix === ''))
      throw circle(
        'the target copies back into this database, so all of these pipes need a tag or prefix, or none',
      );
    if (!isDirect && one.isLive && prefix === '')
      throw circle('in a circle of three or more databases, each pipe needs a tag or prefix');
    if (isDirect && prefix === '' && (withDeletes || one.withDeletes))
      throw circle(
        'the target copies the same tables back, so a copied delete could erase rows written after it: drop one of the pipes, or create both without `with deletes`',
      );
  }
  const foreign = returning.filter((one) => one.prefix !== '');
  const own = { path: [], prefix: '', supertable, pipeCreated, withDeletes, isLive: true };
  return {
    origins: [own, ...passing.filter(({ path }) => !path.includes(target.id))].map((one) => ({
      path: [...one.path, id],
      pipeCreated: one.pipeCreated,
      withDeletes: one.withDeletes,
      prefix: prefix + one.prefix,
      supertable: one.supertable ?? supertable,
      isLive: one.isLive,
    })),
    isShared: circling.some((one) => one.prefix === ''),
    isMirror: returning.some((one) => one.prefix === ''),
    includes: (schema, table = '') =>
      covers(pipe, schema) &&
      !foreign.some((one) => covers(one, schema) && table.startsWith(one.prefix)),
  };
}

function covers({ supertable }: Pick<PipeOrigin, 'supertable'>, schema: string): boolean {
  return supertable === undefined || supertable === schema;
}

function circle(detail: string): Error {
  return pipeError('Pipes in a circle', detail);
}
