import { publicNetwork } from '../../lib/identity/network-key-derivation.ts';
import { useDeps } from '../shell/deps.ts';
import { useBrowserTerms } from './browser-terms.ts';
import type { Terms } from './terms.ts';

/** The terms of a consent in `network`, by default the current one. */
export function TermsList({ terms, network }: { terms: Terms; network?: string }) {
  const current = useDeps().profile.network?.network ?? publicNetwork;
  return (
    <dl className="terms">
      {useBrowserTerms(network ?? current, terms).map(([subject, promise]) => (
        <div key={subject}>
          <dt>{subject}</dt>
          <dd>{promise}</dd>
        </div>
      ))}
    </dl>
  );
}
