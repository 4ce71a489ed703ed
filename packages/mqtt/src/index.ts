export { servePreview, type PreviewServices } from './preview.ts';
export { sourceRunner } from './run-source.ts';
