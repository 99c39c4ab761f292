// Small shared components: badges, bars, peer names, empty states and skeletons.
import { useId, type ReactNode } from 'react';
import { numberFormatFor } from '../formatting/numbers.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { hasNamesake } from '../formatting/namesakes.ts';
import { useSnapshot } from '../shell/deps.ts';
import type { DisplayState } from './display-state.ts';

export type Tone = 'tide' | 'dusk' | 'coral' | 'mute';

export const Pill = ({ tone, children }: { tone: Tone; children: ReactNode }) => (
  <span className={`pill ${tone}`}>{children}</span>
);

/** A live region whose text is one word. */
export const JobStateBadge = ({ shown: { state, tone, beside } }: { shown: DisplayState }) => (
  <span className="job-state">
    <span role="status" className={`pill ${tone}`}>
      {state}
    </span>
    {beside === '' ? null : (
      <span className={tone === 'coral' ? 'sm wrong' : 'sm waits'}>{beside}</span>
    )}
  </span>
);

export interface BarSegment {
  readonly tone: Tone | 'violet';
  /** A fraction from 0 to 1. */
  readonly share: number;
}

export function SegmentedBar({
  label,
  value,
  shares = [{ tone: 'tide', share: value }],
  thick = false,
}: {
  label: string;
  value: number;
  shares?: readonly BarSegment[];
  thick?: boolean;
}) {
  return (
    <div
      className={thick ? 'bar thick' : 'bar'}
      role="progressbar"
      aria-label={label}
      aria-valuemin={0}
      aria-valuemax={100}
      aria-valuenow={Math.floor(Math.min(1, Math.max(0, value)) * 1000) / 10}
    >
      {shares.map(({ tone, share }) => (
        <i
          key={tone}
          className={tone}
          style={{ width: `${Math.min(1, Math.max(0, share)) * 100}%` }}
        />
      ))}
    </div>
  );
}

export function BarChart({
  title,
  bars,
  note,
}: {
  title: string;
  bars: readonly (readonly [string, number])[];
  note: string;
}) {
  const largest = Math.max(...bars.map(([, value]) => Math.abs(value)), Number.MIN_VALUE);
  const format = numberFormatFor(bars.map(([, value]) => value));
  const id = useId();
  return (
    <figure className="bars" aria-labelledby={id}>
      <figcaption id={id}>
        <h3>{title}</h3>
        <span className="mute sm">{note}</span>
      </figcaption>
      <ol>
        {bars.map(([label, value]) => (
          <li key={label}>
            <span className="bars-label" title={label}>
              {label}
            </span>
            <svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
              <rect
                className={value < 0 ? 'coral' : 'tide'}
                width={(Math.abs(value) / largest) * 100}
                height={10}
                rx={1}
              />
            </svg>
            <span className="bars-value" title={String(value)}>
              {format(value)}
            </span>
          </li>
        ))}
      </ol>
    </figure>
  );
}

/**
 * A user's chosen name in quotation marks, or else the generated two-word name. The tooltip has the
 * generated name and the key. A name that two users have chosen is followed by the generated one.
 */
export function PeerName({ identity, self }: { identity: string; self?: string | undefined }) {
  const own = useSnapshot((snapshot) => snapshot.ownNames[identity]);
  const isShared = useSnapshot((snapshot) => hasNamesake(snapshot.ownNames, identity));
  const generatedName = nameOf(identity);
  return (
    <span
      className="nowrap"
      title={`${own === undefined ? '' : `${generatedName}, `}key ${identity.slice(0, 16)}…`}
    >
      {own === undefined ? generatedName : <bdi>“{own}”</bdi>}
      {isShared ? <span className="mute namesake"> {generatedName}</span> : null}
      {identity === self ? <span className="mute"> (you)</span> : null}
    </span>
  );
}

export const EmptyState = ({ title, children }: { title: string; children?: ReactNode }) => (
  <div className="empty">
    <p>
      <b>{title}</b>
    </p>
    {children}
  </div>
);

/** Grey placeholder lines for content that is loading. */
export const Skeleton = ({ lines = 3, label = 'Loading' }: { lines?: number; label?: string }) => (
  <div className="skeleton" aria-busy="true" role="group" aria-label={label}>
    {Array.from({ length: lines }, (_, i) => (
      <i key={i} />
    ))}
  </div>
);

/** A row of a `file-list`, with a button. `name` tells the buttons apart for screen readers. */
export const ActionRow = ({
  action,
  name,
  disabled = false,
  onClick,
  children,
}: {
  action: string;
  name?: string;
  disabled?: boolean;
  onClick: () => void;
  children: ReactNode;
}) => (
  <li>
    <span className="file-name">{children}</span>
    <button
      type="button"
      className="btn ghost small"
      aria-label={name && `${action} ${name}`}
      disabled={disabled}
      onClick={onClick}
    >
      {action}
    </button>
  </li>
);
