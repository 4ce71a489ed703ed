export { previewRoute } from './preview.ts';
export { sourceRunner } from './run-source.ts';
