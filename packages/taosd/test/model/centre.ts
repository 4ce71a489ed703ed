/** A second cluster, to which pipes copy the model's durable databases over a link that is cut at random. */
import { Cable } from '@tdnode/testcluster';
import { pause, until, sql, type Dice, objectsOf } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { linesOf, pipeToken, restPortOf } from '../../../pipes/test/pipe-harness.ts';
import type { World } from './client.ts';
import type { Database } from './model.ts';

const STEP_MS = 2000;
const MAX_VGROUPS = 4;
/** How long the pipes may take to catch up after the last fault. */
const CATCH_UP_MS = 240_000;

const copied = ({ model }: World): Database[] => model.databases.filter((db) => db.isCopied);

/** It has one dnode, which is killed, split and altered while the pipes write. */
export class Centre {
  pipeTarget: string;
  #dnode: Taosd;
  #cable: Cable;
  #dice: Dice;

  static async start(dice: Dice): Promise<Centre> {
    const centre = new Centre();
    centre.#dice = dice;
    centre.#dnode = await startTaosd({ splitGrace: 5, maxVgroupsPerDb: 1 });
    centre.#cable = await Cable.open(restPortOf(centre.#dnode));
    onTestFinished(() => centre.#cable.close());
    onTestFinished(() => centre.#dnode.dispose());
    const token = await pipeToken(centre.#dnode);
    centre.pipeTarget = `centre http://127.0.0.1:${centre.#cable.port} token=${token}`;
    return centre;
  }

  /** Creates the pipes, and disturbs them while `work` runs. */
  async copy(world: World, work: () => Promise<void>): Promise<void> {
    for (const { name } of copied(world)) {
      await sql(this.#dnode, `create database ${name} update 1 cache 1 blocks 3`);
      await sql(
        world.dnodes[0]!,
        `create pipe ${name} from database ${name} to centre with deletes`,
      );
    }
    const state = { isOver: false };
    const disturb = async (): Promise<void> => {
      while (!state.isOver) {
        await pause(this.#dice.below(STEP_MS));
        await this.#disturb(this.#dice.pick(copied(world))!, world.model.nextId());
      }
    };
    await Promise.all([disturb(), work().finally(() => (state.isOver = true))]);
  }

  /** Both clusters must return the same tables, tags and rows, and `check pipe` must agree. */
  async verify(world: World): Promise<void> {
    const plant = world.dnodes[0]!;
    for (const db of copied(world)) {
      await until(async () => {
        await this.#dropUnused(db);
        await this.#expectEqual(world, db);
      }, CATCH_UP_MS);
      const checked = await objectsOf(plant, `check pipe ${db.name}`);
      expect(checked.length).toBeGreaterThan(1);
      for (const { name, status, detail } of checked) {
        const mayExpire = db.mayExpire || db.supertables.find((st) => st.name === name)!.mayExpire;
        expect(status, detail).toMatch(mayExpire ? /equal|superset/ : 'equal');
      }
      await sql(plant, `drop pipe ${db.name}`);
    }
  }

  async #disturb(db: Database, id: number): Promise<void> {
    const [dice, dnode] = [this.#dice, this.#dnode];
    const choice = dice.below(8);
    if (choice < 3) {
      this.#cable.cut();
      await pause(dice.below(STEP_MS));
      this.#cable.restore();
    } else if (choice < 4) {
      await dnode.stop('SIGKILL');
      await dnode.start();
    } else if (choice < 6) {
      const vgroups = await sql(dnode, `show ${db.name}.vgroups`);
      if (vgroups.length > 0 && vgroups.length < MAX_VGROUPS)
        await dnode.sql(`split vgroup ${Number(dice.pick(vgroups)[0])}`);
    } else {
      const kind = dice.pick(['column', 'tag']);
      await dnode.sql(`alter table ${dice.pick(db.supertables)!.path} add ${kind} own${id} int`);
      await this.#dropUnused(db);
    }
  }

  /** A pipe drops no column or tag, and their number is limited. */
  async #dropUnused(db: Database): Promise<void> {
    for (const { path, columns, tags } of db.supertables) {
      const here = new Set((await this.#dnode.sql(`describe ${path}`)).data?.map(([name]) => name));
      for (const field of [...columns, ...tags])
        if (here.has(field.name) && field.isDropped)
          await this.#dnode.sql(
            `alter table ${path} drop ${tags.includes(field) ? 'tag' : 'column'} ${field.name}`,
          );
    }
  }

  async #expectEqual({ dnodes: [plant], model }: World, db: Database): Promise<void> {
    const pipes = JSON.stringify(await plant.sql('show pipes'));
    const same = async (text: string): Promise<string[]> => {
      const lines = await linesOf(plant, text);
      expect(await linesOf(this.#dnode, text), `${text}\n${pipes}\n`).toEqual(lines);
      return lines;
    };
    const names = await same(
      `select stable_name from information_schema.ins_stables where db_name = '${db.name}'`,
    );
    for (const st of db.supertables.filter(({ name }) => names.includes(name))) {
      const fields = await sql(plant, `describe ${st.path}`);
      const list = (note: string): string =>
        fields.flatMap((field) => (field[3] === note ? field[0] : [])).join();
      // The centre keeps the rows that have expired at the plant.
      const from = model.timestamp(0, db.mayExpire || st.mayExpire ? 'recent' : 'old', 0);
      await same(`select distinct tbname, ${list('TAG')} from ${st.path}`);
      await same(
        `select tbname, ${list('').replace('pad', 'length(pad)')} from ${st.path} where ts >= ${from}`,
      );
    }
    expect(db.supertables.filter(({ name }) => names.includes(name)).length).toBeGreaterThan(1);
  }
}
