export { runSeed } from './run-seed.ts';
export { plantedSimulation } from './planted-simulation.ts';
