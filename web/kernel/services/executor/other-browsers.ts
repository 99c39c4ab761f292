// Decides what a donor in WebKit does with an item that exceeds its limits, such as its small
// stack. Pure.
import type { Member } from '../../../protocol/contracts/membership.ts';
import { isChecked, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';

const donatesInOtherBrowser = ({ status, offer }: Member) =>
  status === 'alive' && offer !== null && offer.state !== 'off' && !offer.sandbox.webKit;

/**
 * Whether to leave the item to another browser. In a checked job its failure would be a vote, which
 * either this donor or an honest one would lose. Otherwise the item fails if no other browser is
 * there to try, because it may recurse without end.
 */
export const needsOtherBrowser = (manifest: JobManifest, members: readonly Member[]): boolean =>
  isChecked(manifest) || members.some(donatesInOtherBrowser);
