/** Runs before each test file whose code runs in its own process (`setupFiles`). */
import { afterAll } from 'vitest';
import { useCheapHashes } from './cheap-hashes.ts';
import { closeLeftovers } from './leftovers.ts';

useCheapHashes();
afterAll(closeLeftovers);
