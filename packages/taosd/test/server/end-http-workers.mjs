// Preloaded into a taosd under test (node --import): SIGWINCH terminates its HTTP workers, as
// running out of memory would.
import { isMainThread, Worker } from 'node:worker_threads';

if (isMainThread) {
  const workers = new Set();
  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (...message) {
    if (message[0]?.kind === 'connection') workers.add(this);
    return Reflect.apply(postMessage, this, message);
  };
  process.on('SIGWINCH', () => {
    for (const worker of workers) void worker.terminate();
    workers.clear();
  });
}
