import { cutText, type Clock, type Logger, type LogModule } from '@tdnode/common';
import type { BoundedQueue } from './bounded-queue.ts';
import type { LogEvent } from './log-tables.ts';

const ERROR = 1;
const WARNING = 2;
const INFORMATION = 4;

/**
 * The modules whose info lines are cluster events: dnodes joining and leaving, roles, databases.
 */
const EVENT_MODULES: ReadonlySet<LogModule> = new Set<LogModule>(['MND', 'DND']);

/** The monitor's own lines are not recorded, or a failing insert would feed itself. */
const EXCLUDED_MODULE: LogModule = 'MON';

/** Wraps a logger so that errors, warnings and cluster events are also queued for `log.log`. */
export function eventLogger(logger: Logger, events: BoundedQueue<LogEvent>, clock: Clock): Logger {
  const note = (level: number, module: LogModule, text: string): void => {
    if (module !== EXCLUDED_MODULE)
      events.add({ atMs: clock.now(), level, text: cutText(`${module} ${text}`) });
  };
  return {
    error: (module, text, thread) => {
      logger.error(module, text, thread);
      note(ERROR, module, text);
    },
    warn: (module, text, thread) => {
      logger.warn(module, text, thread);
      note(WARNING, module, text);
    },
    info: (module, text, thread) => {
      logger.info(module, text, thread);
      if (EVENT_MODULES.has(module)) note(INFORMATION, module, text);
    },
    debug: (module, text, thread) => logger.debug(module, text, thread),
  };
}
