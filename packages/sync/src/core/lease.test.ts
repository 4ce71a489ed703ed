/** The lease of a leader whose responses arrive late. */
import { expect, test } from 'vitest';
import { Model } from '../../test/model.ts';
import type { Message } from '../messages/message.ts';
import { ARBITRATOR } from './types.ts';

const ELECTION_TICKS = 20;

/** A group that replica 1 leads. Its responses take `delayTicks`, and all other messages no time. */
class SlowGroup {
  readonly model: Model;
  delayTicks = 0;
  readonly #delayed: { readonly dueTick: number; readonly message: Message }[] = [];
  #tick = 0;

  constructor(voters = [1, 2, 3]) {
    const core = { quorum: 1, applyOn: 'persisted', electionTicks: ELECTION_TICKS } as const;
    this.model = new Model({ voters, arbitrator: voters.length === 2, core });
    while (this.model.network.length === 0) this.model.tick(1);
    this.model.stabilize();
  }

  get leaseTicks(): number {
    return this.model.replica(1).core.leaseTicks;
  }

  run(ticks: number, afterEach = (): void => {}): void {
    for (let i = 0; i < ticks; i++) {
      this.#tick++;
      this.model.tickAll();
      this.#deliver();
      afterEach();
    }
  }

  /** Raises the delay gradually, so that the leader meets no long silence. */
  slowDown(delayTicks: number): void {
    this.run(delayTicks, () => this.delayTicks++);
    this.run(2 * delayTicks + 2);
  }

  #deliver(): void {
    const { model } = this;
    while (model.network.length > 0) {
      const packet = model.network[0]!;
      if (packet.kind === 'message' && packet.message.to === 1 && packet.message.term === 1) {
        this.#delayed.push({ dueTick: this.#tick + this.delayTicks, message: packet.message });
        model.dropAt(0);
      } else {
        model.deliverAt(0);
      }
    }
    while ((this.#delayed[0]?.dueTick ?? Infinity) <= this.#tick) {
      const { message } = this.#delayed.shift()!;
      model.replica(1).step({ kind: 'message', message });
    }
  }
}

test.each([0, 3, 8, 16, 40])('with a delay of %i ticks, it ends before an election', (delay) => {
  const group = new SlowGroup();
  group.slowDown(delay);
  const followers = [2, 3].map((id) => group.model.replica(id));
  for (const follower of followers) {
    group.model.cut.add(`1>${follower.id}`);
    follower.step({ kind: 'peerLost', peer: 1 });
  }
  const leases: number[] = [];
  group.run(3 * ELECTION_TICKS, () => {
    if (followers.some(({ core }) => core.term > 1)) leases.push(group.leaseTicks);
  });
  expect(leases).not.toEqual([]);
  expect(Math.max(...leases)).toBeLessThan(0);
});

test.each([0, 3, 8, 16])('with a delay of %i ticks, it has no gaps', (delay) => {
  const group = new SlowGroup();
  group.slowDown(delay);
  group.run(30, () => expect(group.leaseTicks).toBeGreaterThan(0));
});

test('with a delay above the election timeout, it covers a read within that delay', () => {
  const group = new SlowGroup();
  group.slowDown(40);
  expect(group.leaseTicks).toBeLessThan(0);
  expect(group.leaseTicks).toBeGreaterThan(-40);
});

test('it is short again when the delay is over, and so is a failover', () => {
  const group = new SlowGroup();
  group.slowDown(16);
  group.delayTicks = 0;
  group.run(60);
  expect(group.leaseTicks).toBeOneOf([3, 4]);
});

test('an arbitrator keeps its pledge after its connection to the leader breaks', () => {
  const group = new SlowGroup([1, 2]);
  const { model } = group;
  group.slowDown(4);
  model.cut.add('1>2');
  model.replica(2).step({ kind: 'peerLost', peer: 1 });
  group.run(8);
  expect(group.leaseTicks).toBeGreaterThan(0);
  model.cut.add(`1>${ARBITRATOR}`);
  model.arbitrator.step({ kind: 'peerLost', peer: 1 });
  for (let i = 0; i < 3 * ELECTION_TICKS && model.replica(2).core.role !== 'master'; i++)
    group.run(1);
  expect(model.replica(2).core.role).toBe('master');
  expect(group.leaseTicks).toBeLessThan(0);
});
