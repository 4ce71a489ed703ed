import { expect, test } from 'vitest';
import { load } from '../testing/fake-import.ts';

const fileOf = (...values: string[]): string =>
  `ts;v\n${values.map((value) => `2024-01-13;${value}`).join('\n')}`;

test.each([
  ['1.005 kW', 'W', '1005'],
  ['980W', 'kW', '0.98'],
  ['-1.234,5 MWh', 'kWh', '-1234500'],
  ['1e3 µA', 'mA', '1'],
  ['21,5℃', '°C', '21.5'],
  ['45 %', '%', '45'],
  ['3 m³/h', 'm3/h', '3'],
  ['1.5e3', 'W', '1500'],
])('%s in %s is %s', async (field, unit, literal) => {
  const { rows, statements } = await load(fileOf(field), {
    schema: null,
    options: { units: `v ${unit}` },
  });
  expect(statements[0]).toContain('v double');
  expect(rows).toBe(`(${Date.UTC(2024, 0, 13)},${literal})`);
});

test.each([
  ['70 °F', '°C'],
  ['1 kWh', 'kW'],
  ['5 min', 'in'],
  ['1 km²', 'm²'],
])('%s is refused as %s', async (field, unit) => {
  const { refusedRows } = await load(fileOf(field), { options: { units: `v ${unit}` } });
  expect(refusedRows[0]?.reason).toContain(`cannot be converted to ${unit}`);
});

test('without the option, it is named', async () => {
  const file = fileOf('0', '980 W', '1.20 kW');
  expect((await load(file, { schema: null })).notes.join()).toContain("units='v W'");
  expect((await load(file)).refusedRows[0]?.reason).toContain("units='<column> W'");
});

test.each(['(1,200)', '12-', '$5', '<0.1'])('%s becomes text with a note', async (field) => {
  expect((await load(fileOf(field), { schema: null })).notes.join()).toContain(
    `line 2 has "${field}"`,
  );
});

test.each([
  ['v (kW)', '', '1500'],
  ['v_kW', '', '1500'],
  ['v', 'TS,kW\n', '1500'],
  ['v', 'TS,[mW]\n', '0.0015'],
  ['v (avg)', '', '1.5'],
  ['phase A', '', '1.5'],
])('a bare number under %j %j is converted to %s W', async (heading, unitLine, watts) => {
  const file = `time,${heading}\n${unitLine}2024-01-13,1.5\n2024-01-14,7 W\n2024-01-15,N/A\n`;
  const { rows } = await load(file, { schema: null, options: { units: `${heading} W` } });
  expect(rows.match(/(?<=\d,)[^)]+/g)).toEqual([watts, '7', 'NULL']);
});

test.each(['p (kW)', 'P [kW]'])('an option names %j without its unit', async (heading) => {
  const file = `time,${heading}\n2024-01-13,1.5\n`;
  const { rows } = await load(file, { schema: null, options: { units: 'p W' } });
  expect(rows).toContain(',1500)');
});

test('an option must have the unit if only that tells two columns apart', async () => {
  const file = 'time,p (kW),p (bar)\n2024-01-13,1.5,2\n';
  await expect(load(file, { schema: null, options: { units: 'p W' } })).rejects.toThrow(
    'its columns are time, p_kw_, p_bar_',
  );
});

test("a heading's unit that cannot be converted refuses the rows", async () => {
  const options = { units: 'v (°F) °C' };
  const { refusedRows } = await load('time,v (°F)\n2024-01-13,70\n', { options });
  expect(refusedRows[0]?.reason).toContain('"70 °F" cannot be converted to °C');
});

test('a large integer beside fractions gets a note', async () => {
  const { notes } = await load(fileOf('9007199254740993', '1.5'), { schema: null });
  expect(notes.join()).toContain('9007199254740993 may be rounded');
});
