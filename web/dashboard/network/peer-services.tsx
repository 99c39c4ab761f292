// The services of the selected peer, as entries of its card.
import { useCallback } from 'react';
import { useDeps } from '../shell/deps.ts';
import { usePolled } from '../shell/use-polled.ts';

const pollMs = 5_000;

export function PeerServices({ group, peer }: { group: string; peer: string }) {
  const { network } = useDeps();
  const load = useCallback(() => network.servicesOf(peer), [network, peer]);
  const { value: services, error } = usePolled(load, pollMs);
  const internal = services?.filter(({ resources }) => Object.keys(resources).length === 0) ?? [];
  return (
    <>
      <div>
        <dt>URI</dt>
        <dd className="key uri">{`lull://${group}/${peer}`}</dd>
      </div>
      <div>
        <dt>Services</dt>
        {services === null || error !== '' ? (
          <dd className="mute">{error || 'loading'}</dd>
        ) : (
          <dd>
            <ul className="plain services" aria-label="Services">
              {services.flatMap(({ name, resources }) =>
                Object.entries(resources).map(([resource, verbs]) => (
                  <li key={`${name}/${resource}`}>
                    <code>{`${name}/${resource}`}</code>{' '}
                    <span className="mute">{verbs.join(', ')}</span>
                  </li>
                )),
              )}
            </ul>
            <details className="mute">
              <summary>{internal.length} internal</summary>
              {internal.map(({ name }) => name).join(', ')}
            </details>
          </dd>
        )}
      </div>
    </>
  );
}
