// Preloaded into a taosd under test (node --import): SIGWINCH ends its engine threads, as running out of memory would.
import { isMainThread, Worker } from 'node:worker_threads';

if (isMainThread) {
  const engines = new Set();
  const { postMessage } = Worker.prototype;
  // Message kinds that identify HTTP workers, which must keep running.
  const others = ['parcels', 'connection', 'engine'];
  Worker.prototype.postMessage = function (...message) {
    if (!others.includes(message[0]?.kind)) engines.add(this);
    return Reflect.apply(postMessage, this, message);
  };
  process.on('SIGWINCH', () => {
    for (const engine of engines) void engine.terminate();
    engines.clear();
  });
}
