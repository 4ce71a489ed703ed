// Preloaded into a taosd under test (node --import): after SIGURG, the main thread's calls and replies reach its HTTP workers late.
import { isMainThread, Worker } from 'node:worker_threads';

const DELAY_MS = 40;

if (isMainThread) {
  let isSlow = false;
  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (...message) {
    const post = () => Reflect.apply(postMessage, this, message);
    if (isSlow && message[0]?.kind === 'parcels') setTimeout(post, DELAY_MS);
    else post();
  };
  process.on('SIGURG', () => (isSlow = true));
}
