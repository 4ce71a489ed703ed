/** Runs plans with parts over an in-memory world, through the encoding that dnodes use. */
import { decode, encode } from '@tdnode/codec';
import { Account, systemClock, vectorValue, type ScratchDisk, type TagValue } from '@tdnode/common';
import { BUILD_LEVEL, runnableFragment } from '@tdnode/contracts';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import {
  distribute,
  findSpan,
  isSmallSourceMarker,
  planInSteps,
  runFragment,
  runPart,
  runPlan,
  type PlanSteps,
  type PlanTarget,
  type QueryPlan,
  type TagQuestion,
  type TagSpan,
} from '../src/index.ts';
import { environmentOf, scanOf, type World } from './world.ts';

export class PartsRunner {
  /** What the vnodes have sent for the last plan. */
  sentBytes = 0;
  readonly #world: World;
  readonly #scratch: ScratchDisk | undefined;

  constructor(world: World, scratch?: ScratchDisk) {
    this.#world = world;
    this.#scratch = scratch;
  }

  plan(sql: string): Promise<QueryPlan> {
    const environment = environmentOf(this.#world);
    const select = parseStatement(sql, { dialect: environment.dialect }) as SelectStatement;
    return this.resultOf(planInSteps(select, environment));
  }

  /** Undefined if the plan gets no parts. */
  async distribute(plan: QueryPlan): Promise<QueryPlan | undefined> {
    const spans = new Map<string, TagSpan>();
    const keyOf = ({ tags, targets }: TagQuestion) =>
      JSON.stringify([tags, targets[0]!.fragment.filter], (_, value) =>
        typeof value === 'bigint' ? String(value) : value,
      );
    for (;;) {
      const draft = distribute(plan, (question) => spans.get(keyOf(question)) ?? 'table');
      const open = draft?.questions.find((question) => !spans.has(keyOf(question)));
      if (open === undefined) return draft?.plan;
      spans.set(keyOf(open), await this.resultOf(findSpan(open, plan)));
    }
  }

  async rows(plan: QueryPlan): Promise<TagValue[][]> {
    const scratch = this.#scratch;
    const host = {
      open: (target: PlanTarget) => this.#open(target),
      pause: () => Promise.resolve(),
      isDue: () => false,
      ...(scratch && { newFile: () => scratch.newFile(new Account()) }),
    };
    const rows = [];
    this.sentBytes = 0;
    for await (const batch of runPlan(structuredClone(plan), host))
      for (let row = 0; row < batch.rows; row++)
        rows.push(batch.columns.map((vector) => vectorValue(vector, row)));
    return rows;
  }

  async *#open({ vgId, fragment, part }: PlanTarget): AsyncGenerator<Uint8Array> {
    const work = decode(
      runnableFragment,
      encode(runnableFragment, part ?? fragment, BUILD_LEVEL),
      BUILD_LEVEL,
    );
    const source = runFragment(
      work.kind === 'part' ? work.source : work,
      scanOf(this.#world, vgId),
    );
    const services = { account: new Account(), scratch: this.#scratch, clock: systemClock };
    let checks = 0;
    const isDue = () => ++checks % 3 === 0;
    for (const step of work.kind === 'part' ? runPart(work, source, services) : source)
      if (typeof step === 'function') await step(isDue);
      else if (step !== undefined && !(part && isSmallSourceMarker(step))) {
        this.sentBytes += step.length;
        yield step;
      }
  }

  async resultOf<Result>(steps: PlanSteps<Result>): Promise<Result> {
    let step = steps.next();
    while (step.done !== true)
      step = steps.next(await Promise.all(step.value.map((plan) => this.rows(plan))));
    return step.value;
  }
}
