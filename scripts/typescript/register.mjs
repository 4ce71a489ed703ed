// Lets Node.js run the packages from their source, as all tests do: `node --import ./scripts/typescript/register.mjs <file>`.
import module from 'node:module';
import * as hooks from './hooks.mjs';

// Before Node.js 22.15, hooks can only run on a thread of their own.
if (module.registerHooks === undefined) module.register('./hooks.mjs', import.meta.url);
else module.registerHooks(hooks);
