// Lets Node.js run the packages from their source, as all tests do: `node --import ./scripts/typescript/register.mjs <file>`.
import { registerHooks } from 'node:module';
import * as hooks from './hooks.mjs';

registerHooks(hooks);
