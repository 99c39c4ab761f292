// Checks that stores accept data: by what the site says of its own, and by the offers of all.
import type { Offer } from '../../../protocol/donors/offer.ts';
import { storeRemedies, warningThreshold } from '../store/store-status.ts';
import { failed, warning, type Finding } from './finding.ts';
import type { SiteFacts } from './inspect-site.ts';

/** Undefined if nothing is wrong. */
export function checkSiteStores({ health }: SiteFacts): Finding | undefined {
  const problems = Object.entries(storeRemedies).flatMap(([problem, remedy]) =>
    Object.entries(health.stores ?? {})
      .filter(([, state]) => state === problem)
      .map(([network]) => ({ detail: `The site's ${network} store is ${problem}.`, remedy })),
  );
  if (problems.length === 0) return undefined;
  return failed(problems.map(({ detail }) => detail).join(' '), problems[0]!.remedy);
}

/** Undefined if nothing is wrong. */
export function checkStoreOffers(offers: readonly Offer['storage'][]): Finding | undefined {
  if (offers.some(({ keeps }) => !keeps))
    return failed(
      'A store node accepts no data, because it is full or damaged.',
      'Its log says which, and what to do.',
    );
  const tight = offers.find(
    ({ usedMiB, evictableMiB = 0, allowedMiB }) =>
      usedMiB - evictableMiB > warningThreshold * allowedMiB,
  );
  return (
    tight &&
    warning(
      `A store node is nearly full (${tight.usedMiB} of ${tight.allowedMiB} MiB), and may refuse data.`,
      storeRemedies.full,
    )
  );
}
