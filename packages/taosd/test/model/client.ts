/** One sequential client of the model test. It sends each statement to a random dnode and never retries. */
import { ErrorCode } from '@tdnode/common';
import { pause, type SqlResponse, type Dice } from '@tdnode/testkit';
import type { Taosd } from '../harness.ts';
import type { Model } from './model.ts';

/** Longer than the server's search for a leader. */
const TIMEOUT_MS = 20_000;
/** While a dnode is stopped, clients give up early; else they would all wait for it and nothing would happen in its absence. */
const FAULT_TIMEOUT_MS = 1000;
/** Keeps a client from spinning while the cluster is down. */
const BACKOFF_MS = 100;
const HISTORY_LINES = 20;
/** These mean a bug in the server or in an operation, whatever faults occur. */
const NEVER_EXPECTED: readonly number[] = [ErrorCode.VND_APP_ERROR, ErrorCode.TSC_SQL_SYNTAX_ERROR];

/** What clients and faults share. */
export interface World {
  readonly model: Model;
  readonly dnodes: readonly Taosd[];
  /** Dnodes that a fault has stopped; clients avoid them. */
  readonly stopped: Set<Taosd>;
}

/** Sends statements and remembers the last ones for failure messages. */
export class Client {
  readonly id: number;
  readonly dice: Dice;
  readonly model: Model;
  readonly history: string[] = [];
  readonly #world: World;

  constructor(id: number, dice: Dice, world: World) {
    this.id = id;
    this.dice = dice;
    this.model = world.model;
    this.#world = world;
  }

  /** Whether the statement was acknowledged; if not, its outcome is unknown. */
  async execute(text: string): Promise<boolean> {
    return (await this.query(text)) !== undefined;
  }

  /** Returns the result rows, or undefined if the statement failed. */
  async query(text: string, via?: Taosd): Promise<SqlResponse['data']> {
    const { dnodes, stopped } = this.#world;
    const dnode = via ?? this.dice.pick(dnodes.filter((one) => !stopped.has(one))) ?? dnodes[0]!;
    const answer = await dnode
      .sql(
        text,
        '/rest/sqlt',
        AbortSignal.timeout(stopped.size > 0 ? FAULT_TIMEOUT_MS : TIMEOUT_MS),
      )
      .catch((error: unknown): SqlResponse => ({ status: 'error', desc: String(error) }));
    const outcome = answer.status === 'succ' ? 'ok' : `${answer.code ?? ''} ${answer.desc}`;
    const line = `client ${this.id}, dnode ${dnodes.indexOf(dnode) + 1}: ${text.slice(0, 160)} -> ${outcome}`;
    if (this.history.push(line) > HISTORY_LINES) this.history.shift();
    if (answer.status === 'succ') return answer.data ?? [];
    if (NEVER_EXPECTED.includes(answer.code ?? 0)) throw new Error(line);
    await pause(BACKOFF_MS);
    return undefined;
  }
}
