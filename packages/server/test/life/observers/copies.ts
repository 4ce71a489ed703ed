/** The observers that get copies of the rows. */
import { ErrorCode } from '@tdnode/common';
import { expect } from 'vitest';
import { HttpStream } from '../../../../http/test/http-stream.ts';
import { expectContents, expectRows, inMs } from '../contents.ts';
import { createPipe, verdictOf } from '../pipes.ts';
import { lineOf, rowsOf, type Table } from '../reference.ts';
import { literal, type World } from '../world.ts';
import type { Observer } from './observer.ts';

async function copyTo(world: World, name: string, clauses: string): Promise<void> {
  await world.createLike(name);
  await createPipe(world, name, clauses);
}

/** Restores `d` under another name, and compares that copy. */
async function expectRestored(world: World, clause: string): Promise<void> {
  await world.read(`restore database d as restored${clause}`);
  try {
    await expectContents(world, 'restored.m', world.reference.visible);
  } finally {
    await world.read('drop database restored');
    await world.read('purge database restored');
  }
}

/** Follows the rule `restoredSourcesNeedRepair`: does what the status says. */
async function repairIfAsked(world: World, name: string): Promise<void> {
  if (!world.reference.wasRestored) return;
  const status = (await world.read('show pipes')).find(([pipe]) => pipe === name)!;
  if (status.includes('degraded') && status.join().includes('the source was restored'))
    await world.run(`repair pipe ${name}`);
}

export const COPIES = {
  /** Follows the rule `copiesOutlastExpiry`. */
  mirror: {
    lags: true,
    async open(world, name) {
      const { reference } = world;
      await copyTo(world, name, ' with deletes');
      return async () => {
        await repairIfAsked(world, name);
        await expectContents(
          world,
          `${name}.m where ts >= ${literal(reference.keptFrom)}`,
          reference.visible,
        );
      };
    },
  },
  /** Follows the rule `copiesOutlastDeletes`: it has all rows, and earlier ones under their tables' tags. */
  archive: {
    lags: true,
    async open(world, name) {
      const { reference } = world;
      const written = new Map<Table, Set<string>>();
      // A table shares its copy with those that it continues, and with a successor that was merged into it.
      const sharersOfCopy = (table: Table): Table[] => [
        ...lineOf(table),
        ...reference.tables.filter(
          (other) => other.state !== 'live' && other.predecessor === table,
        ),
      ];
      let acceptedCut = -Infinity;
      /** Follows the rule `copiesSayWhatTheyLack`, for the rows that the source's `max_size` has removed. */
      const expectCutRows = async (lines: ReadonlySet<string>): Promise<void> => {
        const from = Math.max(acceptedCut, reference.expiredBefore);
        const cutRows = rowsOf(reference.live).filter(({ ts }) => ts >= from && ts < reference.cut);
        if (cutRows.every(({ table, ts, v }) => lines.has([table.site, ts, v].join()))) return;
        expect(world.feedLosses, 'the outages that explain missing rows').toBeGreaterThan(0);
        expect(await verdictOf(world, name), 'the check of a copy with gaps').toContain('max_size');
        acceptedCut = reference.cut;
        await world.run(`repair pipe ${name}`);
      };
      await copyTo(world, name, '');
      return async () => {
        await repairIfAsked(world, name);
        for (const { table, ts, v } of rowsOf(reference.tables))
          written.set(table, (written.get(table) ?? new Set<string>()).add([ts, v].join()));
        const found = await world.read(`select site, ts, v from ${name}.m`);
        const lines = new Set(found.map((row) => row.join()));
        const wanted = reference.visible.map(({ table, ts, v }) => [table.site, ts, v]);
        const isKnown = ([site, ...row]: readonly unknown[]): boolean =>
          reference.tables
            .filter((table) => table.site === site)
            .flatMap(sharersOfCopy)
            .some((table) => written.get(table)?.has(row.join()));
        const unknown = found.filter((row) => !isKnown(row));
        const missing = wanted.filter((row) => !lines.has(row.join()));
        expectRows(unknown, missing);
        await expectCutRows(lines);
      };
    },
  },
  /** Follows the rule `topicsDeliverWrites`: each row has arrived at some time. It resumes at each check. */
  consumer: {
    lags: true,
    async open(world) {
      const wanted = (): string[] => world.reference.visible.map(({ ts, v }) => [ts, v].join());
      const received = new Set(wanted());
      const missing = (): string[] => wanted().filter((row) => !received.has(row));
      await world.run('create topic readings as select ts, v from m');
      const parameters = { topic: 'readings', time: 'epoch' };
      let stream = await HttpStream.open(world.requests.dnode.rest, parameters);
      stream.close();
      let lossesBefore = world.feedLosses;
      /** Follows the rule `shortagesEndFeeds`. The server has said that rows were missed. */
      const startAnew = async (): Promise<void> => {
        world.note('the consumer has lost its position, and subscribes anew');
        stream.close();
        stream = await HttpStream.open(world.requests.dnode.rest, parameters);
        for (const row of wanted()) received.add(row);
      };
      return async () => {
        if (missing().length === 0) return;
        stream = await HttpStream.open(world.requests.dnode.rest, {
          ...parameters,
          resume: stream.token,
        });
        try {
          while (missing().length > 0) {
            const message = await stream.next();
            if (message?.code === ErrorCode.WAL_SIZE_LIMIT && world.feedLosses > lossesBefore) {
              await startAnew();
              break;
            }
            expect(message?.type, `lacks ${missing().join(' ')}: ${message?.desc}`).toBe('rows');
            for (const [ts, v] of message!.data!) received.add([inMs(Number(ts)), v].join());
          }
          lossesBefore = world.feedLosses;
        } finally {
          stream.close();
        }
      };
    },
  },
  backup: {
    lags: false,
    open: (world) => async () => {
      await world.read('backup database d');
      await expectRestored(world, '');
    },
  },
  archivedWal: {
    lags: true,
    async open(world) {
      await world.run('backup database d');
      return () => expectRestored(world, " until 'latest'");
    },
  },
} satisfies Record<string, Observer>;
