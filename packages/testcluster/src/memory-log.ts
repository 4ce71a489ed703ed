import type { Clock, LogModule, Logger } from '@tdnode/common';
import type { ServerLog } from '@tdnode/server';

/** A log that keeps its lines, across restarts. It has no debug lines. */
export class MemoryLog implements ServerLog {
  readonly lines: string[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get text(): string {
    return this.lines.map((line) => `${line}\n`).join('');
  }

  readonly error = this.#writer('error');
  readonly warn = this.#writer('warn');
  readonly info = this.#writer('info');

  debug(): void {}

  setFlags(): void {}

  rotate(): void {}

  #writer(level: keyof Logger): (module: LogModule, text: string) => void {
    const mark = level === 'info' ? '' : `${level.toUpperCase()} `;
    return (module, text) => {
      const time = new Date(this.#clock.now()).toISOString();
      this.lines.push(`${time} ${module} ${mark}${text}`);
    };
  }
}
