import type { ResolutionRules } from './host.ts';

/** Which of a package's builds to take. Neither is the one for Node. */
export const builds = {
  browser: { isBrowser: true, conditions: ['worker', 'browser', 'module'] },
  portable: { isBrowser: false, conditions: [] },
} satisfies Record<string, ResolutionRules>;
