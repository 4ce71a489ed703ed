import { printName } from '@tdnode/sql';
import type { TransferRun } from '@tdnode/streams';
import { printable } from './message.ts';
import type { Tally } from './rejected/rejected-log.ts';

/** The causes of `degraded`, the most urgent first. */
const CAUSES = ['write', 'subscription', 'rejected'] as const;
const QOS_0 =
  'messages arrive with QoS 0, and such ones are lost while the source is not connected';
const NOTES_MAX = 1000;

/** Turns what happens in a source's run into its status, detail and last error. */
export class SourceStatus {
  readonly #run: TransferRun;
  readonly #problems = new Map<(typeof CAUSES)[number], string | undefined>();
  readonly #notes = new Set<string>();
  /** Undefined until the subscription is granted. */
  #connection: string | undefined;
  #hasQos0 = false;
  #ignored = 0;

  constructor(run: TransferRun) {
    this.#run = run;
  }

  setRunning(connection: string): void {
    this.#connection = connection;
    this.#showDetail();
  }

  setProblem(cause: (typeof CAUSES)[number], text: string | undefined): void {
    this.#problems.set(cause, text);
    const texts = CAUSES.flatMap((one) => this.#problems.get(one) ?? []);
    this.#run.setProblem(texts.join('; ') || undefined);
  }

  setTally({ unresolved, kept }: Tally): void {
    const lost = unresolved - kept;
    const alter = `alter source ${printName(this.#run.definition.name)}`;
    const remedy =
      kept > 0 ? `${alter} replay rejected, or discard rejected` : `${alter} discard rejected`;
    const text = `rejected messages: ${kept} kept, ${lost} lost. See mqtt_log.rejected, then run: ${remedy}`;
    this.#run.report({ kept, lost });
    this.setProblem('rejected', unresolved > 0 ? text : undefined);
  }

  /** Makes a remark the last error, once. */
  note(text: string): void {
    if (this.#notes.has(text)) return;
    if (this.#notes.size === NOTES_MAX) this.#notes.clear();
    this.#notes.add(text);
    this.#run.noteError(printable(text));
  }

  noteQos0(topic: string): void {
    if (this.#hasQos0) return;
    this.#hasQos0 = true;
    this.note(`${QOS_0}: publish ${topic} with QoS 1`);
    this.#showDetail();
  }

  countIgnored(retained: number): void {
    this.#ignored += retained;
    this.#showDetail();
  }

  #showDetail(): void {
    if (this.#connection === undefined) return;
    const parts = [this.#connection];
    if (this.#hasQos0) parts.push(QOS_0);
    if (this.#ignored > 0) parts.push(`retained messages ignored: ${this.#ignored}`);
    this.#run.setState('running', parts.join('; '));
  }
}
