import { existsSync, readFileSync } from 'node:fs';

const LIMITS = '/proc/self/limits';

/** Whether the process runs under a soft `ulimit -v`, as far as the system reports that. */
export function isAddressSpaceLimited(): boolean {
  try {
    return existsSync(LIMITS) && /^Max address space +\d/mu.test(readFileSync(LIMITS, 'latin1'));
  } catch {
    // The process may be out of file descriptors. A limit is the safe guess: it costs only speed.
    return true;
  }
}
