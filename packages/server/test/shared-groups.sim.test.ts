/**
 * A scrape's measurements share one group in the WAL (docs/internals/formats/submit.md). Everything
 * that reads the WAL must give each of them its own rows.
 */
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { expectEqualReplicas, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { HttpStream } from '../../http/test/http-stream.ts';
import { startPair, withBackups } from '../../pipes/test/pair.ts';
import { ProtocolClient } from '../../protocols/test/protocol-client.ts';

const MEASUREMENTS = ['cpu', 'disk', 'net'];
const HOSTS = ['a', 'b', 'c', 'd'];
const MINUTE_MS = 60_000;
const START_MS = (Math.floor(Date.now() / MINUTE_MS) - 1000) * MINUTE_MS;

/** Writes to the database `d`. Each sample has a value of its own. */
class Scraper {
  readonly #samples: { name: string; host: string; v: number }[] = [];
  #scrapes = 0;

  async scrape(dnode: LocalDnode, times = 3, startMs = START_MS): Promise<void> {
    for (let i = 0; i < times; i++) {
      const ms = startMs + this.#scrapes++ * MINUTE_MS;
      const lines = HOSTS.flatMap((host) => MEASUREMENTS.map((name) => this.#line(name, host, ms)));
      expect(await new ProtocolClient(dnode).write('d', lines, '&precision=ms')).toEqual([]);
    }
  }

  rowsOf(measurement: string): [host: string, v: number][] {
    return this.#samples.filter(({ name }) => name === measurement).map(({ host, v }) => [host, v]);
  }

  async untilStored(dnode: LocalDnode, db = 'd'): Promise<void> {
    for (const name of MEASUREMENTS)
      await untilRows(dnode, `select host, v from ${db}.${name} order by v`, this.rowsOf(name));
  }

  #line(name: string, host: string, ms: number): string {
    const v = this.#samples.length;
    this.#samples.push({ name, host, v });
    return `${name},host=${host} v=${v} ${ms}`;
  }
}

async function untilRows(dnode: LocalDnode, text: string, data: unknown[][]): Promise<void> {
  await until(async () => expect(await dnode.sql(text)).toMatchObject({ data }));
}

/** Creates the database and its series. */
async function startScraper(dnode: LocalDnode, options = ''): Promise<Scraper> {
  await sql(dnode, `create database d vgroups 1 ${options}`);
  const scraper = new Scraper();
  await scraper.scrape(dnode);
  return scraper;
}

test('a split beside scrapes and a pipe, and a kill after it', async () => {
  const { plant, centre } = await startPair({});
  const scraper = await startScraper(plant);
  await sql(centre, 'create database mirror');
  await sql(plant, 'create pipe p from database d to centre.mirror');
  await scraper.untilStored(centre, 'mirror');
  const [[vgId]] = (await sql(plant, 'show d.vgroups')) as [[number]];
  await Promise.all([sql(plant, `split vgroup ${vgId}`), scraper.scrape(plant, 40)]);
  await scraper.scrape(plant);
  await plant.kill();
  await plant.startServing();
  expect(await sql(plant, 'show d.vgroups')).toHaveLength(2);
  await scraper.untilStored(plant);
  await scraper.untilStored(centre, 'mirror');
});

test('the loss and return of each replica', async () => {
  const cluster = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  const scraper = await startScraper(cluster.first, 'replica 3 quorum 2');
  for (const lost of cluster.dnodes) {
    const other = cluster.dnodes.find((dnode) => dnode !== lost)!;
    await lost.kill();
    await scraper.untilStored(other);
    await scraper.scrape(other);
    await lost.startServing();
    await expectEqualReplicas(other, 'd');
  }
  await scraper.untilStored(cluster.first);
});

test('a restore from the archived WAL, of the database and of one measurement', async () => {
  const { first } = await startCluster({ settings: { ...withBackups(), backupWal: 1 } });
  const scraper = await startScraper(first);
  await sql(first, 'backup database d');
  await scraper.scrape(first);
  await sql(first, "restore database d as whole until 'latest'");
  await scraper.untilStored(first, 'whole');
  await sql(first, "restore stable d.disk as d.part until 'latest'");
  expect(await sql(first, 'select host, v from d.part order by v')).toEqual(scraper.rowsOf('disk'));
});

test('a topic and a continuous query of one measurement, with late scrapes', async () => {
  const { first } = await startCluster({ settings: { maxFirstStreamCompDelay: 1000 } });
  const scraper = await startScraper(first);
  const earlier = scraper.rowsOf('disk').length;
  const untilComputed = () =>
    untilRows(first, 'select host, v from d.peaks order by v', scraper.rowsOf('disk'));
  await sql(first, 'create topic disks as select host, v from d.disk');
  await sql(
    first,
    'create stream s fill_history 1 ignore expired 0 into d.peaks as select max(v) as v from d.disk partition by host interval(1m)',
  );
  await untilComputed();
  const stream = await HttpStream.open(first.rest, { topic: 'disks' });
  await scraper.scrape(first, 3, START_MS - 100 * MINUTE_MS);
  const wanted = scraper.rowsOf('disk').slice(earlier);
  const received: unknown[][] = [];
  while (received.length < wanted.length) received.push(...(await stream.next())!.data!);
  stream.close();
  expect(received.toSorted((a, b) => Number(a[1]) - Number(b[1]))).toEqual(wanted);
  await untilComputed();
});
