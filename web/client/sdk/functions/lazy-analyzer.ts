// Loads the parser with the first function, so that it does not slow start-up.
import type { Analyzer } from './analysis-types.ts';

export const lazyAnalyzer: Analyzer = async (request) =>
  (await import('./analyze-functions.ts')).analyzeFunctions(request);
