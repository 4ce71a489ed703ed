/** The handlers of `targetCalls`. */
import { retryAfterSplit } from '@tdnode/client';
import { freeBatch, type DbOptions, type Clock } from '@tdnode/common';
import { inflowKeyOf, type InflowStatus } from '@tdnode/contracts';
import type { DataService } from '@tdnode/coordinator';
import type { Block, TargetService, TargetStatus } from '../protocol/calls.ts';
import { pipeError } from '../protocol/pipe-error.ts';
import type { Copies } from './copies.ts';
import { define } from './define.ts';
import { describe, digest, list, read } from './reads.ts';
import { remove } from './remove.ts';
import { write } from './write.ts';

/** Returns the handlers for one request, whose user may read and write the database. */
export function targetService(
  copies: Copies,
  writer: Pick<DataService, 'writeRows'>,
  clock: Clock,
): TargetService {
  const { database, sender } = copies;
  const { inflows } = copies.tables;
  const { pipe, run } = sender;
  const key = { db: database.name, key: inflowKeyOf(sender) };

  const current = (status: InflowStatus): InflowStatus => {
    if (status.run === run && run > 0) return status;
    throw pipeError('Connection replaced', `this connection of pipe ${pipe} is not the latest`);
  };

  /** Runs a change, unless the sender has connected again since it sent it. */
  async function inOrder<T>(
    change: (options: DbOptions) => Promise<T>,
    overwrites = (_options: DbOptions): boolean => true,
  ): Promise<T> {
    const { options } = current(await inflows.inflow(key)).target;
    try {
      return await retryAfterSplit(clock, () => change(options));
    } finally {
      // It may have undone changes of the new run, so the sender must compare everything.
      if (overwrites(options) && (await inflows.inflow(key)).run !== run)
        await inflows.openInflow({ ...key, resets: true });
    }
  }

  return {
    status: async () =>
      (await database.hasDatabase()) ? statusOf(await inflows.inflow(key)) : undefined,
    keptFrom: async () => (await inflows.inflow(key)).target.keptFromMs ?? -Infinity,
    open: async () => statusOf(await inflows.openInflow({ ...key, resets: false })),
    save: async (content) =>
      statusOf(current(await inflows.saveInflow({ ...key, run, ...content }))),
    define: (request) =>
      request.mode === 'check' ? define(copies, request) : inOrder(() => define(copies, request)),
    write: (blocks) =>
      inOrder(
        (options) => write({ copies, writer, options }, blocks),
        ({ update }) => mayOverwrite(blocks[0]?.mode, sender.update ?? update),
      ).finally(() => blocks.forEach(({ batch }) => freeBatch(batch))),
    digest: (request) => digest(copies, request),
    list: (request) => list(copies, request),
    describe: (request) => describe(copies, request),
    read: (request) => read(copies, request),
    forgetIds: () => inOrder(() => copies.tables.copies.forgetSourceIds(copies.owned)),
    remove: (request) => inOrder(() => remove(copies, request)),
  };
}

function mayOverwrite(mode: Block['mode'], update: number): boolean {
  return mode === undefined ? update !== 0 : mode !== 'fill';
}

function statusOf({ target, ...inflow }: InflowStatus): TargetStatus {
  const { precision, update, keep } = target.options;
  return { ...target, precision, update, keepDays: keep[2], ...inflow };
}
