/**
 * Signal handlers. TERM and INT start a graceful shutdown; repeats are ignored. HUP reloads
 * certificates. As in TDengine 2.1.2, USR1 makes the log verbose and USR2 rotates it. Without
 * handlers, USR1 would open Node's debugger and USR2 would end the process.
 */

const stopSignals = ['SIGTERM', 'SIGINT'] as const;

/** Calls `stop` on the first SIGTERM or SIGINT. */
export function onStopSignal(stop: (signal: NodeJS.Signals) => void): void {
  let isStopping = false;
  for (const signal of stopSignals) {
    process.on(signal, () => {
      if (isStopping) return;
      isStopping = true;
      stop(signal);
    });
  }
}

/** Calls `reload` on every SIGHUP, replacing the default of ending the process. */
export function onReloadSignal(reload: () => void): void {
  process.on('SIGHUP', reload);
}

/** Calls `verbose` on SIGUSR1 and `newFile` on SIGUSR2. */
export function onLogSignals(react: {
  readonly verbose: () => void;
  readonly newFile: () => void;
}): void {
  process.on('SIGUSR1', react.verbose);
  process.on('SIGUSR2', react.newFile);
}
