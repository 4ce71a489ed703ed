/** Counts the work that code does on plain data, so that tests can bound a cost without a clock. */

/** Methods of `TableIndex` that may pass over all tables without calling back. */
const PASSES = new Set(['locate', 'discardVgroup', 'childrenOf', 'list']);

/**
 * `watch` returns a deep proxy of a value. Each read or write of a property, each step of an iterator
 * and each call of a callback adds one to `steps`. So does the work on a copy, whose items are proxies.
 */
export function workCounter() {
  const proxies = new WeakMap();
  const targets = new WeakMap();
  const counter = { steps: 0, watch };
  const unwatched = (value) => targets.get(value) ?? value;

  function watch(value) {
    if (typeof value !== 'object' || value === null) return value;
    if (ArrayBuffer.isView(value) || targets.has(value)) return value;
    if (!proxies.has(value)) {
      const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
      const proxy = new Proxy(value, { get: isPlain ? readField : readMember, set: writeField });
      proxies.set(value, proxy);
      targets.set(proxy, value);
    }
    return proxies.get(value);
  }

  function readField(target, key) {
    counter.steps++;
    return watch(target[key]);
  }

  function writeField(target, key, value) {
    counter.steps++;
    target[key] = unwatched(value);
    return true;
  }

  /** The methods of maps, iterators and classes with private fields must run on the object itself. */
  function readMember(target, key) {
    if (typeof target[key] !== 'function') return readField(target, key);
    return (...args) => {
      counter.steps += PASSES.has(key) ? target.size : 1;
      return watch(target[key](...args.map(passedIn)));
    };
  }

  function passedIn(argument) {
    if (typeof argument !== 'function') return unwatched(argument);
    return (...args) => {
      counter.steps++;
      return argument(...args.map(watch));
    };
  }

  return counter;
}
