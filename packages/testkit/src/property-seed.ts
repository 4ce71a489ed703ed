/** Runs before each test file (`setupFiles`). fast-check draws its seeds, unless a replay gives one. */
const seed = process.env['TDNODE_PROPERTY_SEED'] ?? '';

if (seed !== '') {
  const { configureGlobal } = await import('fast-check');
  configureGlobal({ seed: Number(seed) });
}
