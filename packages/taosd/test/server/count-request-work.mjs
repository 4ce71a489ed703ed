// Preloaded into a taosd under test (node --import): each HTTP response gets a header with the promises that the main thread has
// made, and the messages that it has exchanged with other threads, since the previous one.
import { ServerResponse } from 'node:http';
import { promiseHooks } from 'node:v8';
import { isMainThread, Worker } from 'node:worker_threads';

function before(prototype, name, observe) {
  const method = prototype[name];
  prototype[name] = function (...values) {
    observe(this, values[0]);
    return Reflect.apply(method, this, values);
  };
}

if (isMainThread) {
  let counts = { promises: 0, sent: 0, received: 0 };
  promiseHooks.onInit(() => counts.promises++);
  before(Worker.prototype, 'postMessage', () => counts.sent++);
  before(Worker.prototype, 'emit', (_, event) => event === 'message' && counts.received++);
  before(ServerResponse.prototype, 'writeHead', (response) => {
    response.setHeader('x-counts', JSON.stringify(counts));
    counts = { promises: 0, sent: 0, received: 0 };
  });
}
