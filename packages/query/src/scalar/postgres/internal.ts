import type { ScalarFunction } from '../scalar-function.ts';

/**
 * What the functions have in common that only the binder calls. It checks their arguments and gives
 * the result's type, because both depend on logical types.
 */
export const INTERNAL: Pick<ScalarFunction, 'roles' | 'strictIn' | 'result'> = {
  roles: ['value'],
  strictIn: 'all',
  result: () => undefined,
};
