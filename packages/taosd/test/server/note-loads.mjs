// Preloaded into a taosd under test (node --import): appends a line to the file LOADS_FILE for each
// bundle, thread and date format of the main thread, and every second the number of timers that fired.
import { appendFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import vm from 'node:vm';
import threads from 'node:worker_threads';

const note = (line) => appendFileSync(process.env.LOADS_FILE, `${line}\n`);
const noting = (Class, lineOf) =>
  new Proxy(Class, {
    construct(_, args) {
      note(lineOf(...args));
      return new Class(...args);
    },
  });

if (threads.isMainThread) {
  vm.Script = noting(vm.Script, (_, { filename }) => path.basename(filename, '.cjs'));
  threads.Worker = noting(threads.Worker, (url) => url.href.split('%3D').at(-1));
  Intl.DateTimeFormat = noting(Intl.DateTimeFormat, () => 'Intl');
  syncBuiltinESMExports();

  let fired = 0;
  for (const name of ['setTimeout', 'setInterval']) {
    const schedule = globalThis[name];
    globalThis[name] = (task, ...rest) =>
      schedule(
        (...args) => {
          fired++;
          task(...args);
        },
        ...rest,
      );
  }
  setInterval(() => {
    note(`timers ${fired - 1}`);
    fired = 0;
  }, 1000).unref();
}
