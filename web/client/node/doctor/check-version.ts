// Compares the site's version with this command line's.
import { versionMismatch } from '../version.ts';
import { failed, passed, type Finding } from './finding.ts';
import type { SiteFacts } from './inspect-site.ts';

export function checkVersion(facts: SiteFacts): Finding {
  const mismatch = versionMismatch(facts);
  if (mismatch !== undefined) return failed(mismatch.problem, mismatch.remedy);
  const release = facts.health.version ?? 'of an unknown version';
  return passed(`The site runs Lull ${release}, with this command line's protocol.`);
}
