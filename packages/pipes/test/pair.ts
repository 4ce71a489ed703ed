/** A plant and a centre: two clusters in this process, with one clock. */
import type { Settings } from '@tdnode/launch';
import { Cable, startCluster, type ClusterOptions, type LocalDnode } from '@tdnode/testcluster';
import { FastClock, closeAfterFile, objectsOf, sql, temporaryFolder, until } from '@tdnode/testkit';
import { expect } from 'vitest';
import { METERS } from './meters.ts';
import { linesOf, pipeToken, restPortOf, run, targets } from './pipe-harness.ts';

/** Spreads a few tables over two vgroups. */
export const SMALL_VGROUPS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };

/** The settings for backups to a new folder, which is removed after the file's last test. */
export function withBackups(): Settings {
  const folder = temporaryFolder('pipe-backups');
  return { backupTarget: `file://${folder}` };
}

/** A cable to a server's REST port, which is closed after the file's last test. */
export async function cableTo(server: LocalDnode): Promise<Cable> {
  const cable = await Cable.open(restPortOf(server));
  closeAfterFile(async () => cable.close());
  return cable;
}

/**
 * The plant has the targets `centre`, `weak`, which is behind the cable, and `wrong`, whose token is
 * refused. The centre has `plant` and `self`.
 */
export async function startPair(options: Pick<ClusterOptions, 'settings' | 'walSegmentBytes'>) {
  const clock = new FastClock();
  const start = async () => {
    const settings = { ...withBackups(), ...options.settings };
    return (await startCluster({ ...options, settings, clock })).first;
  };
  const [plant, centre] = [await start(), await start()];
  const token = await pipeToken(centre);
  const cable = await cableTo(centre);
  const plantTargets = [
    `centre ${centre.rest} token=${token}`,
    `weak http://127.0.0.1:${cable.port} token=${token}`,
    `wrong ${centre.rest} token=${token.slice(0, -4)}AAAA`,
  ];
  const addTargets = (...lines: string[]): void => {
    plantTargets.push(...lines);
    plant.change(targets(...plantTargets));
    plant.reload();
  };
  addTargets();
  centre.change(
    targets(
      `plant ${plant.rest} token=${await pipeToken(plant)}`,
      `self ${centre.rest} token=${token}`,
    ),
  );
  centre.reload();

  /** Creates a database at both ends, and the supertable `m` at the plant. */
  async function databases(db: string, options = ''): Promise<void> {
    for (const server of [plant, centre]) await sql(server, `create database ${db} ${options}`);
    await run(plant, db, `create table m ${METERS}`);
  }

  /** Waits until a query has the same `count` rows at both ends. */
  async function same(text: string, count: number): Promise<void> {
    await until(async () => {
      expect(await centre.sql(`select count(*) from (${text})`)).toMatchObject({ data: [[count]] });
      expect(await linesOf(centre, text)).toEqual(await linesOf(plant, text));
    });
  }

  /** The outcome of `check pipe`, by table. */
  async function verdicts(pipe: string, server = plant) {
    const found = await objectsOf(server, `check pipe ${pipe}`);
    return Object.fromEntries(
      found.map(({ name, status, detail }) => [name, [status, detail].join(' ').trim()]),
    );
  }

  return { plant, centre, clock, token, cable, addTargets, databases, same, verdicts };
}
