import type { Cable, LocalDnode } from '@tdnode/testcluster';
import { until, Dice, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';
import { expectSite } from './expect-site.ts';
import { Plant, REPAIRS, type Repair } from './plant.ts';
import {
  LONG_KEEP,
  SHORT_KEEP,
  Site,
  twinOf,
  type Field,
  type Named,
  type Result,
  type Value,
} from './site.ts';

/** The servers, and a link between them that one history at a time uses. */
export interface Lane {
  readonly plant: LocalDnode;
  readonly centre: ServerClient;
  readonly cable: Cable;
  /** The `pipeTarget` behind the cable. */
  readonly target: string;
}

/** Changes the databases and their models. It does nothing if it finds no suitable object. */
export type Step = (history: History, plant: Plant) => Promise<void>;

/** The plants' tags, by seed. The first kind is a standby. */
const TAGS = [[undefined], [undefined], ['north'], ['north', 'south']];

/** The databases of one seed, and their quiet points, at which they must agree with the model. */
export class History {
  readonly dice: Dice;
  readonly log: string[] = [];
  readonly centre: Site;
  readonly plants: Plant[];
  /** Its users change no names or schemas, and it takes over in the end. */
  readonly isStandby: boolean;
  readonly #cable: Cable;
  /** The ids of what was created, renamed, altered or dropped since the last quiet point. */
  readonly #changed = new Set<number>();
  #endOutage: (() => unknown) | undefined;
  #lastId = 0;
  #lastValue = 0;

  constructor(seed: number, { plant, centre, cable, target }: Lane) {
    const dice = new Dice(seed);
    const optionsOf = (server: ServerClient, name: string, isShort: boolean) => ({
      server,
      db: `${name}${seed}`,
      update: dice.below(3),
      keep: isShort ? SHORT_KEEP : LONG_KEEP,
      log: this.log,
    });
    this.dice = dice;
    this.#cable = cable;
    this.isStandby = seed % TAGS.length === 0;
    this.centre = new Site(optionsOf(centre, 'centre', dice.oneIn(5)));
    this.plants = TAGS[seed % TAGS.length]!.map((tag, i) => {
      const withDeletes = (Math.floor(seed / TAGS.length) + i) % 2 === 0;
      const options = optionsOf(plant, tag ?? 'plant', !dice.oneIn(3));
      return new Plant(options, { centre: this.centre, target, tag, withDeletes });
    });
  }

  /** A new id, with a name that nothing has had. */
  named(prefix: string): Named {
    const id = ++this.#lastId;
    this.#changed.add(id);
    return { id, name: `${prefix}${id}` };
  }

  /** A new value, which no narrower type holds. */
  valueOf({ isText, width }: Pick<Field, 'isText' | 'width'>): Value {
    const value = ++this.#lastValue;
    return isText ? String(value).padStart(5 + 4 * width, 'x') : value + width * 100_000 ** width;
  }

  markChanged(...objects: Named[]): void {
    for (const { id } of objects) this.#changed.add(id);
  }

  hasArrived(...objects: Named[]): boolean {
    return objects.every(({ id }) => !this.#changed.has(id));
  }

  /** For a step whose outcome depends on whether the last change of these objects has arrived. */
  async arrive(...objects: Named[]): Promise<void> {
    if (!this.hasArrived(...objects)) await this.settle();
  }

  /** Stops a pipe until the next quiet point. */
  async interrupt(plant: Plant): Promise<void> {
    if (this.#endOutage !== undefined) return;
    if (this.dice.oneIn(2)) return this.cut();
    await plant.run(`pause pipe ${plant.db}`);
    this.#endOutage = () => plant.run(`resume pipe ${plant.db}`);
  }

  cut(): void {
    this.log.push('-- the link is cut');
    this.#cable.cut();
    this.#endOutage = () => {
      this.log.push('-- the link is back');
      this.#cable.restore();
    };
  }

  async reconnect(): Promise<void> {
    await this.#endOutage?.();
    this.#endOutage = undefined;
  }

  /** Runs `check pipe` or `repair pipe`, once the pipe is at work. */
  async check(site: Site, text = `check pipe ${site.db}`): Promise<Result> {
    await this.reconnect();
    await this.untilStatus(site, 'running', 'degraded');
    const checked = await site.run(text);
    for (const { name, status, detail } of checked)
      if (status !== 'equal') this.log.push(`-- ${name} ${status} ${detail}`);
    return checked;
  }

  async untilStatus(site: Site, ...statuses: string[]): Promise<void> {
    await until(async () => {
      const shown = (await site.query('show pipes')).find(({ name }) => name === site.db);
      expect(statuses, JSON.stringify(shown)).toContain(shown?.status);
    });
  }

  /** A quiet point. The rows are read once, so they must be there when the check returns. */
  async settle(): Promise<void> {
    await this.reconnect();
    const checks = await Promise.all(this.plants.map((plant) => this.check(plant)));
    await expectSite(this.centre);
    for (const [i, plant] of this.plants.entries()) await this.#expectPlant(plant, checks[i]!);
    this.#changed.clear();
  }

  /** Must follow a quiet point, and is one. */
  async repair(plant: Plant, mode: Repair): Promise<void> {
    if (mode === 'from target') await this.prepareRefill(plant);
    const checked = await this.check(plant, `repair pipe ${plant.db} ${mode}`);
    plant.repair(mode);
    await expectSite(this.centre);
    await this.#expectPlant(plant, checked);
  }

  /** A quiet point, followed by repairs until the pipes are `running`. */
  async settleAndRepair(): Promise<void> {
    await this.settle();
    for (const plant of this.plants)
      for (const mode of this.dice.shuffled(REPAIRS))
        if (plant.isDegraded) await this.repair(plant, mode);
  }

  /**
   * Removes the tables whose fetching is not modelled: the centre's own, which only a prefix keeps
   * apart, and the copies whose names the plant has given away.
   */
  async prepareRefill(plant: Plant): Promise<void> {
    const { centre } = this;
    const own = centre.liveTables.filter(
      (table) => plant.prefix === '' && !twinOf(plant.tables, table),
    );
    const nameless = plant.leftOver.filter(
      (table) =>
        plant.copyOf(table).namedBy === 'pipe' ||
        plant.tables.some((other) => other !== table && other.name === table.name),
    );
    for (const table of [...own, ...nameless.map((one) => plant.copyOf(one))]) {
      await centre.run(`drop table ${table.name}`);
      await centre.run(`purge table ${table.name}`);
      centre.forget(table);
    }
  }

  async #expectPlant(plant: Plant, checked: Result): Promise<void> {
    await expectSite(plant);
    for (const schema of plant.liveSchemas) {
      const row = checked.find(({ name }) => name === plant.nameOf(schema));
      expect(row?.status, `the check of ${plant.db}.${plant.nameOf(schema)}`).toBe(
        plant.verdictOf(schema),
      );
    }
    await this.untilStatus(plant, plant.isDegraded ? 'degraded' : 'running');
    for (const { tags, rows } of plant.liveTables)
      for (const cells of [tags, ...rows.values()]) plant.unsent.delete(cells);
  }
}
