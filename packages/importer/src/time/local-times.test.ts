/** Rows that Intl writes as local time, in random zones and formats across clock changes, come back equal or are refused with the cause. */
import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { load, storedTimes } from '../testing/fake-import.ts';

const CASES = process.env['TDNODE_FULL'] === '1' ? 3000 : 200;
const MINUTE_MS = 60_000;
/** Zones, with instants at which their clocks go back and forward. */
const ZONES = [
  ['Europe/Berlin', '2024-10-27T01:00Z', '2024-03-31T01:00Z'],
  ['America/New_York', '2021-11-07T06:00Z', '2012-03-11T07:00Z'],
  ['America/St_Johns', '2023-11-05T04:30Z', '2023-03-12T05:30Z'],
  ['America/Santiago', '2023-04-02T03:00Z', '2023-09-03T04:00Z'],
  ['America/Havana', '2023-11-05T05:00Z', '2023-03-12T05:00Z'],
  ['Australia/Lord_Howe', '2024-04-06T15:00Z', '2024-10-05T15:30Z'],
  ['Antarctica/Troll', '2022-10-30T01:00Z', '2022-03-27T01:00Z'],
  ['Pacific/Chatham', '2024-04-06T14:00Z', '2024-09-28T14:00Z'],
].map(([zone = '', back = '', forward = '']) => ({
  zone,
  changes: [back, back, forward].map(Date.parse),
  intl: new Intl.DateTimeFormat('sv', { timeZone: zone, dateStyle: 'short', timeStyle: 'medium' }),
}));
const DATES = ['Y-M-D', 'Y/M/D', 'D.M.Y', 'D/M/Y', 'M/D/Y', 'y.M.D', 'D.M.y', 'M/D/y', 'Y年M月D日'];
/** Headers and clocks. `E` is the end of a period. */
const CLOCKS = [
  ['time', ' H:m:s'],
  ['time', ' h:m P'],
  ['date;time', ';H:m'],
  ['date;time;AM/PM', ';h:m:s;P'],
  ['date;time', ';H:m-E'],
] as const;

function localText(pattern: string, intl: Intl.DateTimeFormat, ms: number, endMs: number): string {
  const [Y = '', M, D, H, m, s] = intl.format(ms).split(/\D/);
  const [h, P] = [Number(H) % 12 || 12, Number(H) < 12 ? 'AM' : 'PM'];
  const E = intl.format(endMs).slice(11, 16);
  const parts: Record<string, unknown> = { Y, y: Y.slice(2), M, D, H, h, m, s, P, E };
  return pattern.replaceAll(/[a-z]/gi, (letter) => String(parts[letter]));
}

function generate(seed: number) {
  const random = seededRandom(seed);
  const below = (n: number) => Math.floor(random.next() * n);
  const pick = <T>(items: readonly T[]) => items[below(items.length)]!;
  const { zone, changes, intl } = pick(ZONES);
  const [change, date, [header, clock]] = [pick(changes), pick(DATES), pick(CLOCKS)];
  // A dense table has rows on both sides of the repeated hour, and in both passes.
  const isDense = below(2) === 0;
  const stepMs = pick(isDense ? [10, 15, 30] : [7, 15, 45, 60, 90, 120, 200]) * MINUTE_MS;
  const direction = pick([1, -1]);
  const rows = ['a', 'b', 'c'].slice(below(3)).flatMap((device) => {
    const [before, after] = isDense ? [14, 14] : [below(12), 1 + below(12)];
    const start = change + pick([0, 0, 1, 5]) * MINUTE_MS - direction * before * stepMs;
    return Array.from({ length: before + after }, (_, i) => ({
      device,
      ms: start + direction * i * stepMs,
    }));
  });
  if (below(2) === 0) rows.sort((a, b) => (a.ms - b.ms) * direction);
  const place = pick(['session', 'option', 'heading', 'title']);
  const file = [
    place === 'title' ? `# Time zone: ${zone}` : '',
    `device;${place === 'heading' ? header.replace('time', `time (${zone})`) : header};v`,
    ...rows.map(
      ({ device, ms }, i) => `${device};${localText(date + clock, intl, ms, ms + stepMs)};${i}`,
    ),
  ].join('\n');
  const importWith = (options: Record<string, string>) =>
    load(file, {
      schema: seed % 2 === 0 ? null : 'ts timestamp,v int,device binary 1 TAG',
      zone: place === 'session' ? zone : 'Asia/Tokyo',
      options: { tags: 'device', timezone: place === 'option' ? zone : '', ...options },
    });
  const answers = { date_order: date.replaceAll(/\W/g, ''), periods: 'yes' };
  return { rows, isDense, file, importWith, answers };
}

test('local times come back equal, or are refused with the cause', async () => {
  let exact = 0;
  for (let seed = 0; seed < CASES; seed++) {
    const { rows, isDense, file, importWith, answers } = generate(seed);
    const label = `seed ${seed}\n${file}\n`;
    const { statements, refused, refusedRows } = await importWith({}).catch((error: Error) => {
      expect(error.message, label).toMatch(/is ambiguous: set (?:date_order|periods)=/);
      return importWith(answers);
    });
    const stored = storedTimes(statements);
    expect(
      [...stored].filter(([i, ms]) => ms !== rows[i]!.ms),
      label,
    ).toEqual([]);
    expect(stored.size, label).toBe(rows.length - (isDense ? 0 : refused));
    for (const { reason } of refusedRows) expect(reason, label).toContain('repeated_hour=');
    if (refused === 0) exact++;
  }
  expect(exact).toBeGreaterThan(CASES * 0.85);
});
