import { debugFlags, parameterNames, parseConfig } from '@tdnode/common';
import type { Config, HostDefaults, ParameterName } from '@tdnode/common';
import type { ServerLog } from '../platform.ts';

const byLowerName = new Map(parameterNames.map((name) => [name.toLowerCase(), name]));

/** SQL spells this name differently from taos.cfg. */
byLowerName.set('monitordebugflag', 'monDebugFlag');

/**
 * The settings of a running server: taos.cfg plus the changes made by `alter local` and
 * `alter dnode`, which last until the next restart. Debug flags and `keepColumnName` take effect at once, and `resetlog`
 * rotates the log file.
 */
export class Settings {
  #config: Config;
  readonly #logger: ServerLog;
  #listener: ((config: Config) => void) | undefined;

  constructor(config: Config, logger: ServerLog) {
    this.#config = config;
    this.#logger = logger;
  }

  get config(): Config {
    return this.#config;
  }

  /** Sets the function that is called after each change. */
  follow(listener: (config: Config) => void): void {
    this.#listener = listener;
  }

  /** Changes one setting. A name or value that taos.cfg would reject is logged and ignored. */
  change(name: string, value: string | undefined): void {
    if (name.toLowerCase() === 'resetlog') {
      this.#logger.rotate();
      return;
    }
    const known = byLowerName.get(name.toLowerCase());
    const changed = known === undefined ? undefined : this.#parse(known, value ?? '');
    if (known === undefined || changed === undefined) {
      this.#logger.warn('DND', `setting ${name} ${value ?? ''} cannot be changed at runtime`);
      return;
    }
    this.#config = { ...this.#config, [known]: changed };
    if (known.endsWith('ebugFlag')) this.#logger.setFlags(debugFlags(this.#config));
    this.#listener?.(this.#config);
    this.#logger.info('DND', `${known} is ${changed} until the next restart`);
  }

  #parse(name: ParameterName, value: string): string | number | undefined {
    const { config, set } = parseConfig(`${name} ${value}`, 'alter', hostOf(this.#config));
    return set.has(name) ? config[name] : undefined;
  }
}

function hostOf({ fqdn, timezone, locale }: Config): HostDefaults {
  return { fqdn, timezone, locale };
}
