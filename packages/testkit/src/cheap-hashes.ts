/**
 * Lowers the cost of scrypt in this process. A server in process starts in 15 ms, and would spend
 * 300 ms more on root's password and the cluster's keys. The product has no such setting.
 */
import crypto, { type ScryptOptions } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

const CHEAP: ScryptOptions = { N: 2, r: 1, p: 1 };
const { scrypt, scryptSync } = crypto;

type Input = [password: string, salt: string, bytes: number, options: ScryptOptions];

/** `setup.ts` calls this before each file. */
export function useCheapHashes(): void {
  replace({
    scrypt: (...[password, salt, bytes, , done]: [...Input, () => void]) =>
      scrypt(password, salt, bytes, CHEAP, done),
    scryptSync: (...[password, salt, bytes]: Input) => scryptSync(password, salt, bytes, CHEAP),
  });
}

/** For a file that compares hashes with recorded ones, or needs them to take time. */
export function useRealHashes(): void {
  replace({ scrypt, scryptSync });
}

function replace(functions: Record<'scrypt' | 'scryptSync', unknown>): void {
  Object.assign(crypto, functions);
  syncBuiltinESMExports();
}
