/** Virtual modules that the build generates (scripts/console.mjs). */

/** TDnode's SQL vocabulary, generated from the parser's keywords and the function reference. */
declare module 'console:dialect' {
  /** Reserved and non-reserved keywords, in lower case. */
  export const keywords: readonly string[];
  /** Name, usage, and a one-sentence description. */
  export const functions: readonly (readonly [name: string, usage: string, help: string])[];
}

/** The mnode's table placement planner: packages/mnode/src/allocate/placement.ts. */
declare module 'console:placement' {
  export interface PlacementConfig {
    readonly maxVgroupsPerDb: number;
    readonly minTablesPerVnode: number;
    readonly tableIncStepPerVnode: number;
    readonly maxTablesPerVnode: number;
  }
  export function vgroupLimit(config: PlacementConfig, cores: number): number;
  export function planPlacement(
    state: { readonly tables: readonly number[]; readonly room: number; readonly current: number },
    count: number,
    config: PlacementConfig,
    limit: number,
  ): {
    readonly runs: readonly { readonly vgroup: number; readonly count: number }[];
    readonly newVgroups: number;
  };
}
