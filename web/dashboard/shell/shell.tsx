import type { ReactNode } from 'react';
import { replacedLinkMessage } from '../../lib/identity/invite-link.ts';
import { formatDurationLong } from '../../protocol/jobs/format-duration.ts';
import { plural } from '../../data/text/format.ts';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps, useSnapshot } from './deps.ts';
import { newerSiteVersion } from './auto-reload.ts';
import { Link, type Route } from './router.tsx';
import { useTotals } from './use-roster.ts';
import { inPageTerms } from '../formatting/page-terms.ts';

const navEntries = [
  { to: '/', label: 'Donate', pages: ['donate'], icon: 'M12 3a9 9 0 1 0 9 9M12 8v4l3 2' },
  {
    to: '/jobs',
    label: 'Jobs',
    pages: ['jobs', 'new-job', 'job', 'samples', 'examples'],
    icon: 'M4 6h16M4 12h16M4 18h10',
  },
  {
    to: '/apps',
    label: 'Apps',
    pages: ['apps', 'new-app', 'app'],
    icon: 'M4 4h6v6H4ZM14 4h6v6h-6ZM4 14h6v6H4ZM20 17a3 3 0 1 1-6 0 3 3 0 0 1 6 0Z',
  },
  {
    to: '/network',
    label: 'Network',
    pages: ['network'],
    icon: 'M12 8.5v4M10.7 14.3 7.6 16.600M13.3 14.300l3.1 2.300M14 6a2 2 0 1 1-4 0 2 2 0 0 1 4 0ZM8 18a2 2 0 1 1-4 0 2 2 0 0 1 4 0ZM20 18a2 2 0 1 1-4 0 2 2 0 0 1 4 0ZM12 12.5h.01',
  },
  {
    to: '/data',
    label: 'Data',
    pages: ['data', 'object'],
    icon: 'M4 6.5C4 5 7.600 3.800 12 3.800S20 5 20 6.500 16.400 9.200 12 9.200 4 8 4 6.500ZM4 6.500V12c0 1.500 3.600 2.700 8 2.700s8-1.200 8-2.700V6.500M4 12v5.500c0 1.500 3.600 2.700 8 2.700s8-1.200 8-2.700V12',
  },
  {
    to: '/usage',
    label: 'Thanks',
    pages: ['usage'],
    icon: 'M12 20s-7-4.400-7-9.600A3.900 3.900 0 0 1 12 8a3.900 3.900 0 0 1 7 2.400C19 15.600 12 20 12 20Z',
  },
  {
    to: '/settings',
    label: 'Settings',
    pages: ['settings'],
    icon: 'M4 7h9M17 7h3M4 17h3M11 17h9M17 7a2 2 0 1 1-4 0 2 2 0 0 1 4 0ZM11 17a2 2 0 1 1-4 0 2 2 0 0 1 4 0Z',
  },
] as const;

/** The frame of every page: navigation, the current identity and connection, and global notices. */
export function Shell({ route, children }: { route: Route; children: ReactNode }) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const unfinished = useSnapshot(
    (snapshot) =>
      snapshot.jobs?.filter(
        (job) =>
          job.manifest.submitter === own && (job.state === 'running' || job.state === 'queued'),
      ).length ?? 0,
  );
  return (
    <div className="frame">
      <a className="skip" href="#main">
        Skip to content
      </a>
      <header className="side">
        <Link to="/" className="logo" aria-label="Lull, home page">
          <img src="/icons/lull.svg" alt="" width={22} height={22} />
          Lull
        </Link>
        <nav aria-label="Pages">
          {navEntries.map(({ to, label, pages, icon }) => (
            <Link
              key={to}
              to={to}
              aria-current={(pages as readonly string[]).includes(route.page) ? 'page' : undefined}
            >
              <svg
                className="nav-icon"
                viewBox="0 0 24 24"
                width={20}
                height={20}
                aria-hidden="true"
              >
                <path d={icon} />
              </svg>
              <span>{label}</span>
              {label === 'Jobs' && unfinished > 0 ? (
                <span className="pill" title={`${plural(unfinished, 'job')} of yours not finished`}>
                  {unfinished}
                </span>
              ) : null}
            </Link>
          ))}
        </nav>
        <Link
          to="/help"
          className="help-link sm"
          aria-current={route.page === 'help' ? 'page' : undefined}
        >
          Help
        </Link>
        <ConnectionStatus />
      </header>
      <main id="main">
        <PhaseNotice />
        <LinkNotice />
        <ClockNotice />
        <RelayNotice />
        <StorageNotice />
        <SiteNotice />
        {children}
      </main>
    </div>
  );
}

function ConnectionStatus() {
  const phase = useSnapshot((snapshot) => snapshot.phase);
  const group = useSnapshot((snapshot) => snapshot.group);
  const self = useSnapshot((snapshot) => snapshot.self);
  const { network } = useDeps().profile;
  const machines = useTotals()?.machines;
  const displayName = useSnapshot(({ ownNames }) => self && ownNames[self.identity]);
  const tone =
    phase.kind === 'joined'
      ? group?.signaling === 'up'
        ? 'tide'
        : 'dusk'
      : phase.kind === 'starting' || phase.kind === 'dormant'
        ? 'mute'
        : phase.kind === 'alone'
          ? 'dusk'
          : 'coral';
  return (
    <p className="whereabouts">
      <span>
        <i className={`dot ${tone}`} />
        {phase.kind === 'starting' ? (
          'connecting'
        ) : phase.kind === 'dormant' ? (
          'dormant'
        ) : phase.kind === 'alone' ? (
          'offline'
        ) : phase.kind === 'joined' ? (
          <>
            online
            {machines === undefined ? null : (
              <span className="wide-only"> · {plural(machines, 'machine')} here</span>
            )}
          </>
        ) : (
          'not joined'
        )}
      </span>
      {network === null ? null : (
        <span className="whereabouts-network">
          private: <b title={networkDisplayName(network)}>{networkDisplayName(network)}</b>
        </span>
      )}
      {self === null ? null : (
        <span className="wide-only">
          you are{' '}
          <b title={`key ${self.identity.slice(0, 16)}…`}>
            {displayName ? <bdi>“{displayName}”</bdi> : self.name}
          </b>
        </span>
      )}
    </p>
  );
}

function LinkNotice() {
  const isReplaced = useSnapshot((snapshot) => snapshot.isLinkReplaced);
  return isReplaced ? (
    <Notice tone="coral">
      {replacedLinkMessage} Until you open it, this tab works only with those who have the old link,
      who may have been removed from the network.
    </Notice>
  ) : null;
}

function SiteNotice() {
  const isOld = useSnapshot((snapshot) => newerSiteVersion(snapshot) !== undefined);
  return isOld ? (
    <Notice tone="tide">
      There is a new version of Lull.{' '}
      <button type="button" className="link" onClick={() => location.reload()}>
        Reload the page
      </button>{' '}
      when it suits you.
    </Notice>
  ) : null;
}

function ClockNotice() {
  const aheadMs = useSnapshot((snapshot) => snapshot.clockAheadMs);
  return aheadMs === 0 ? null : (
    <Notice tone="dusk">
      This machine’s clock is {formatDurationLong(Math.abs(aheadMs))}{' '}
      {aheadMs > 0 ? 'ahead of' : 'behind'} the site’s, which Lull uses. Check the date in your
      system settings. If it is right, tell the site’s operator.
    </Notice>
  );
}

function RelayNotice() {
  const { chooseRelayOnly, takePart } = useDeps();
  const relay = useSnapshot((snapshot) => snapshot.relay);
  if (relay?.isCutOff !== true) return null;
  const connect = () => {
    takePart();
    chooseRelayOnly(false);
  };
  return (
    <Notice tone="dusk">
      {relay.only
        ? 'You chose to hide your address, but this site has no relay, so this tab cannot connect to others.'
        : 'This site has no relay, so this tab sees no other machines or jobs until you donate, submit or connect. Other tabs then see your internet address.'}{' '}
      <button type="button" className="link" onClick={connect}>
        Show my address and connect
      </button>
    </Notice>
  );
}

function StorageNotice() {
  const error = useSnapshot((snapshot) => snapshot.storageError);
  const closed = useSnapshot((snapshot) => snapshot.storageClosed);
  const identityPersistent = useSnapshot((snapshot) => snapshot.identityPersistent);
  if (!identityPersistent)
    return (
      <Notice tone="dusk">
        This browser keeps no data for this site, so you get a new identity each time you open it.
        Jobs continue when this tab is closed, but only this tab can change them: keep their links
        to see the results. To keep your identity, allow cookies and site data here.
      </Notice>
    );
  if (closed !== '')
    return (
      <Notice tone="coral">
        {closed} Reload the page to keep data again. Until then this tab works, but its data is lost
        when it closes.{' '}
        <button type="button" className="link" onClick={() => location.reload()}>
          Reload
        </button>
      </Notice>
    );
  return error === '' ? null : (
    <Notice tone="dusk">
      {error} This tab works, but it keeps nothing: its data is lost when it closes.
    </Notice>
  );
}

/** Explains why this tab cannot work with others; renders nothing if it can. */
function PhaseNotice() {
  const phase = useSnapshot((snapshot) => snapshot.phase);
  const signaling = useSnapshot((snapshot) => snapshot.group?.signaling);
  // A private site that refuses a replaced link is not absent.
  const mayBeAbsent = useSnapshot((snapshot) => snapshot.isSitePrivate && !snapshot.isLinkReplaced);
  const isCutOff = useSnapshot(({ relay }) => relay?.isCutOff === true);
  if (phase.kind === 'failed')
    return <Notice tone="coral">Lull could not start: {phase.message}</Notice>;
  // RelayNotice names the cause.
  if (isCutOff) return null;
  if (phase.kind === 'refused')
    return (
      <Notice tone="coral">
        Could not join the network: {phase.message || 'the server refused this tab.'} Jobs still run
        here, in this tab only.
      </Notice>
    );
  if (phase.kind === 'dormant')
    return (
      <div className="notice tide floating">
        This tab has disconnected so that your machine can sleep. It rejoins when you touch the
        page, or when it is needed.
      </div>
    );
  if (mayBeAbsent && signaling === 'down') return <AbsentSiteNotice />;
  if (phase.kind === 'alone')
    return (
      <Notice tone="dusk">
        No other tab can be reached{phase.message ? ` (${phase.message.replace(/\.$/, '')})` : ''},
        so this one works on its own. It rejoins automatically when it can.
      </Notice>
    );
  if (phase.kind === 'joined' && signaling === 'down')
    return (
      <Notice tone="dusk">
        The server that introduces tabs cannot be reached right now. Running jobs continue, but new
        tabs cannot join.
      </Notice>
    );
  return null;
}

/** A private site may be a laptop, whose tunnel has dropped or has got another address. */
function AbsentSiteNotice() {
  const sender = useDeps().profile.network?.cause?.from;
  return (
    <Notice tone="dusk">
      This site does not answer. This tab rejoins by itself if it comes back. If it stays away, its
      address may have changed: ask {sender ? <b>{sender}</b> : 'the person who invited you'} for
      the new link.
    </Notice>
  );
}

export function Notice({
  tone,
  children,
}: {
  tone: 'tide' | 'dusk' | 'coral';
  children: ReactNode;
}) {
  return (
    <div className={`notice ${tone}`} role={tone === 'coral' ? 'alert' : undefined}>
      {typeof children === 'string' ? inPageTerms(children) : children}
    </div>
  );
}
