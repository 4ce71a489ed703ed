/**
 * Senders on every dnode create the same series at once, on slow disks, while tables, tags, vgroups
 * and leaders change. `TDNODE_SEED` and `TDNODE_CASES` choose the seeds.
 */
import { startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { Dice, isFull, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 24 : 2));
const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 0);
const SENDERS = 6;
const EVENTS = 8;
/** Senders choose among this many of the newest series, so they often want the same ones. */
const RECENT_SERIES = 8;
const SERIES_PER_WRITE = 3;
const SYNC_MS = [5, 30, 80];
const FIRST_SECOND = 1_700_000_000;

/** One history. A row's value is its number, and its series is the tag `pod`. */
class Race {
  readonly cluster: LocalCluster;
  readonly dice: Dice;
  /** The series of each row that was sent. */
  readonly #sent: number[] = [];
  readonly #acknowledged: number[] = [];
  /** By series: the rows before this one may be in a table that was dropped or got another tag. */
  readonly #keptFrom = new Map<number, number>();
  /** The series whose table an event has chosen. A second event could rightly give it two tables. */
  readonly #chosen = new Set<string>();
  #newest = RECENT_SERIES;
  #hasFault = false;
  #faults = 0;
  #isOver = false;

  constructor(cluster: LocalCluster, dice: Dice) {
    this.cluster = cluster;
    this.dice = dice;
  }

  async play(events: readonly Event[]): Promise<void> {
    const sending = Promise.all(Array.from({ length: SENDERS }, () => this.#keepSending()));
    const changing = (async () => {
      for (let nth = 0; nth < EVENTS; nth++) {
        await this.cluster.clock.sleep(this.dice.below(200));
        await this.dice.pick(events)!(this, nth);
      }
    })();
    try {
      await Promise.race([changing, sending]);
    } finally {
      this.#isOver = true;
    }
    await sending;
  }

  run(text: string): Promise<unknown[][]> {
    return sql(this.dice.pick(this.cluster.dnodes)!, text);
  }

  /** Runs `change` on the table of a series that senders are writing to, if one is left. */
  async withRecentTable(change: (name: string, series: number) => Promise<unknown>): Promise<void> {
    const tables = await this.run('select tags tbname, pod from d.m');
    const [newest] = tables
      .filter(([, pod]) => /^\d+$/.test(String(pod)) && !this.#chosen.has(String(pod)))
      .toSorted((a, b) => Number(b[1]) - Number(a[1]));
    if (newest === undefined) return;
    this.#chosen.add(String(newest[1]));
    await change(`d.\`${String(newest[0])}\``, Number(newest[1]));
  }

  /** Called when a series has lost its table. Rows that are sent from now on must get a new one. */
  forget(series: number): void {
    this.#keptFrom.set(series, this.#sent.length);
  }

  /** Writes may fail during `fault`, and only then. */
  async withFault(fault: (dnode: LocalDnode) => Promise<void>): Promise<void> {
    const { dnodes } = this.cluster;
    this.#hasFault = true;
    this.#faults++;
    await fault(this.dice.pick(dnodes)!);
    for (const dnode of dnodes)
      await until(async () => {
        expect(await dnode.sql('show d.tables')).toMatchObject({ status: 'succ' });
        expect(String(await sql(dnode, 'show dnodes'))).not.toContain('offline');
      });
    await this.cluster.clock.sleep(2000);
    this.#hasFault = false;
  }

  async check(): Promise<void> {
    const pods = (await this.run('select tags pod from d.m')).flat();
    expect(
      pods.filter((pod, at) => pods.indexOf(pod) !== at),
      'series with two tables',
    ).toEqual([]);
    const stored = new Map((await this.run('select v, pod from d.m')) as [number, string][]);
    const missing = this.#acknowledged.filter((row) => {
      const series = this.#sent[row]!;
      return row >= (this.#keptFrom.get(series) ?? 0) && stored.get(row) !== String(series);
    });
    expect(missing, 'rows that are not in the table of their series').toEqual([]);
    expect(this.#acknowledged.length).toBeGreaterThan(EVENTS * SERIES_PER_WRITE);
  }

  async #keepSending(): Promise<void> {
    const { cluster, dice } = this;
    while (!this.#isOver) {
      // Slower during a fault, whose seconds would otherwise make most of the work.
      await cluster.clock.sleep(dice.below(this.#hasFault ? 1000 : 40));
      this.#newest += dice.below(2);
      const rows = Array.from(
        { length: SERIES_PER_WRITE },
        () => this.#sent.push(this.#newest - dice.below(RECENT_SERIES)) - 1,
      );
      const lines = rows.map((row) => `m,pod=${this.#sent[row]} v=${row} ${FIRST_SECOND + row}`);
      const faultsBefore = this.#faults - Number(this.#hasFault);
      const client = new ProtocolClient(dice.pick(cluster.dnodes)!);
      try {
        expect(await client.write('d', lines)).toEqual([]);
        this.#acknowledged.push(...rows);
      } catch (error) {
        if (this.#faults === faultsBefore) throw error;
      }
    }
  }
}

type Event = (race: Race, nth: number) => Promise<unknown>;

const CHANGES: readonly Event[] = [
  (race) =>
    race.withRecentTable(async (name, series) => {
      await race.run(`drop table ${name}`);
      race.forget(series);
    }),
  (race) =>
    race.withRecentTable(async (name, series) => {
      await race.run(`drop table ${name}`);
      race.forget(series);
      // This fails if a sender has been faster, and has taken the name.
      await race.cluster.first.sql(`undrop table ${name}`);
    }),
  (race, nth) => race.withRecentTable((name) => race.run(`alter table ${name} rename to r${nth}`)),
  (race, nth) =>
    race.withRecentTable(async (name, series) => {
      await race.run(`alter table ${name} set tag pod = 'old${nth}'`);
      race.forget(series);
    }),
  async (race, nth) => {
    await race.run(`alter stable d.m add tag t${nth} int`);
    await race.run(`alter stable d.m drop tag t${nth}`);
  },
  async (race) => {
    const vgroups = await race.run('show d.vgroups');
    const [vgId] = race.dice.pick(vgroups.filter(([, tables]) => Number(tables) > 1)) ?? [];
    if (vgId !== undefined) await race.run(`split vgroup ${Number(vgId)}`);
  },
];

const powerCut: Event = (race) =>
  race.withFault(async (dnode) => {
    await dnode.kill({ data: 'drop', names: 'drop' });
    await race.cluster.clock.sleep(race.dice.below(2000));
    await dnode.startServing();
  });

/** The leaders on the isolated dnode go on for a moment, and their proposals are rolled back. */
const isolation: Event = (race) =>
  race.withFault(async (dnode) => {
    const { cluster } = race;
    const others = cluster.dnodes.filter((other) => other !== dnode);
    for (const other of others) cluster.cut(dnode, other);
    await cluster.clock.sleep(race.dice.below(4000));
    for (const other of others) cluster.heal(dnode, other);
  });

const SEEDS = Array.from({ length: CASES }, (_, i) => FIRST_SEED + i);

test.each(SEEDS)('each series has one table, with all its rows (seed %i)', async (seed) => {
  const dice = new Dice(seed);
  const dnodes = seed % 3 === 0 ? 1 : 3;
  const settings = { numOfMnodes: dnodes, balance: 0 };
  const cluster = await startCluster({ dnodes, hasSlowDisks: true, settings });
  const race = new Race(cluster, dice);
  const options = `replica ${dnodes} quorum ${Math.min(dnodes, 2)} wal 2 fsync 0`;
  await race.run(`create database d keep 36500 vgroups 2 ${options}`);
  await race.run('create table d.m (ts timestamp, v double) tags (pod nchar(9))');
  for (const dnode of cluster.dnodes) dnode.syncMs = dice.pick(SYNC_MS)!;
  await race.play(dnodes === 1 ? [...CHANGES, powerCut] : [...CHANGES, powerCut, isolation]);
  await race.check();
});
