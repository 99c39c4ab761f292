import type { Cause } from '../../lib/identity/invite-link.ts';

/** The sender's words, marked as such: anyone can write any name into a link. */
export function CauseClaim({ cause: { from, purpose } }: { cause: Cause }) {
  if (from === '' && purpose === '') return null;
  return (
    <figure className="claim">
      {purpose === '' ? null : <blockquote dir="auto">{purpose}</blockquote>}
      <figcaption className="sm mute">
        {from === '' ? null : (
          <>
            From <bdi>“{from}”</bdi>.{' '}
          </>
        )}
        The sender’s own words, which Lull cannot check.
      </figcaption>
    </figure>
  );
}
