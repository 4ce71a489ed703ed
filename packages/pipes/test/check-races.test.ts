/** Writes between a check's read of the source and its digest of the target. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Pipe } from '../src/sender/pipe.ts';
import { T } from './meters.ts';
import { startPair } from './pair.ts';
import { untilPipe } from './pipe-harness.ts';
import { beginOn } from './small-pipe.ts';

const { plant, centre, verdicts } = await startPair({});
const begin = beginOn(plant, centre);
let databases = 0;

/** Runs `event` before the first digest that a new connection asks for. */
function beforeDigest(event: () => Promise<unknown>): void {
  const readStatus: (this: Pipe) => Promise<void> = Reflect.get(Pipe.prototype, 'readStatus');
  let happened: Promise<unknown> | undefined;
  const spy = vi.spyOn(Pipe.prototype, 'readStatus').mockImplementation(function (this: Pipe) {
    const { target } = this;
    const digest: Pipe['target']['digest'] = async (request) => {
      await (happened ??= event());
      return target.digest(request);
    };
    Object.assign(this, { target: { ...target, digest } });
    return readStatus.call(this);
  });
  onTestFinished(() => spy.mockRestore());
}

const OVERWRITE = `insert into a values (${T}, 7, 70)`;
const DELETE = `delete from a where ts = ${T}`;
const INSERT = `insert into a values (${T + 2}, 3, 30)`;

test.each([
  [OVERWRITE, 'both ends', 'changing a: rows were overwritten during the check'],
  [OVERWRITE, 'the target', 'differs a: rows have other values'],
  [DELETE, 'both ends', 'equal'],
  [DELETE, 'the target', 'differs a: the target lacks rows'],
  [INSERT, 'both ends', 'equal'],
  [INSERT, 'the target', 'superset a: the target has more rows'],
])('"%s" at %s gives "%s"', async (text, where, verdict) => {
  const db = `d${databases++}`;
  const { here, there, end } = await begin(db, '', { options: 'update 1' });
  await there(`alter database ${db} update 1`);
  await here(`pause pipe ${db}`);
  await untilPipe(plant, db, { status: 'paused' });
  beforeDigest(async () => {
    if (where === 'both ends') await here(text);
    await there(text);
  });
  expect(await verdicts(db)).toEqual({ m: verdict });
  await end();
});
