/** The dialects by number. */
import type { SqlDialect } from '@tdnode/common';
import type { Dialect } from '../bind/explicit-select.ts';
import { dialect2 } from './dialect-2.ts';
import { dialect3 } from './dialect-3.ts';

export const DIALECTS: Readonly<Record<SqlDialect, Dialect>> = { 2: dialect2, 3: dialect3 };
