import { usableCores } from '../../protocol/contracts/usable-cores.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { FirstJobButton } from '../job/first-job.tsx';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading, Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { joinedMembers } from '../snapshot-store.ts';
import { pausedRunMsMax } from '../../protocol/limits.ts';
import { bytes, duration, plural, rate } from '../../data/text/format.ts';
import { AboutSite } from '../settings/about-site.tsx';
import { KeepAwakeField } from './limits/keep-awake-field.tsx';
import { RelayOnlyField } from './limits/relay-only-field.tsx';
import { isWorking } from '../../protocol/donors/peer-state.ts';
import { WasmField } from './limits/wasm-field.tsx';
import { groupActivityOf, onePerMachine } from './group-activity.ts';
import { otherProgramsNotice, useIdleDetection } from '../shell/idle-detection.ts';
import { startDonating } from '../shell/start-donating.ts';
import { PrivacyDisclosure } from './privacy-disclosure.tsx';

/**
 * The page for a visitor who has not yet decided whether to donate: what Lull is, who is online,
 * and two ways to start.
 */
export function WelcomePage() {
  const deps = useDeps();
  const { run, busy, error } = useCommand();
  const otherPrograms = otherProgramsNotice[useIdleDetection()];
  // Known once the kernel runs; donating cannot start before that.
  const limits = useSnapshot(({ resources }) => resources?.value.limits);
  const coresOfMachine = useSnapshot(({ resources }) => resources?.value.coresOfMachine ?? 1);
  return (
    <>
      <div className="opening">
        <Heading title="Donate">A computer made of everybody’s quiet moments</Heading>
        <p className="opening-said">
          Lull runs small programs in the browser tabs of idle machines, and returns the results to
          whoever submitted them. No install, no account, no central computer.
        </p>
        <LiveActivity />
      </div>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      <div className="ways">
        <section className="card stack way" aria-label="Run something">
          <h2 className="way-title">Run something</h2>
          <p>
            Write a function, give it a thousand inputs, and collect the results. To see how that
            looks, let this tab compute a fractal, tile by tile.
          </p>
          <p className="sm mute">It computes only this one job, and you can stop it at any time.</p>
          <div className="actions start">
            <FirstJobButton />
            <Link className="sm" to="/samples">
              See the samples
            </Link>
          </div>
        </section>
        <section className="card stack way" aria-label="Donate time">
          <h2 className="way-title">Donate time</h2>
          <AboutSite />
          <p>
            While you leave it alone, this tab computes jobs for others
            {limits && ` on at most ${plural(usableCores(limits, coresOfMachine), 'core')}`}. Touch
            this page and it stops instantly.
          </p>
          <p className="sm mute">{otherPrograms}</p>
          <KeepAwakeField />
          <WasmField />
          <div className="actions start">
            <button
              className="btn"
              type="button"
              disabled={busy || limits === undefined}
              onClick={() => run(() => startDonating(deps))}
            >
              Start donating
            </button>
            <a className="sm" href="#machine">
              What happens on my machine?
            </a>
          </div>
        </section>
      </div>
      <section id="machine" className="card stack" aria-label="What happens on my machine">
        <h2>What happens on my machine</h2>
        <dl className="machine">
          <div>
            <dt>What runs</dt>
            <dd>
              Small programs that other people submitted. They run in a locked box: they cannot see
              your files, your other pages or the network. Their code is one click away while they
              run: “View” shows it, and so does the page of each job. This tab may also run apps,
              such as a shared whiteboard; they share the same cores and limits.
            </dd>
          </div>
          <div>
            <dt>What is stored</dt>
            <dd>
              Code and data of other people’s jobs
              {limits && `, at most ${bytes(limits.storageMiB * 2 ** 20)}`}, in this browser’s
              storage.
            </dd>
          </div>
          <div>
            <dt>What others see</dt>
            <dd>
              <PrivacyDisclosure />
              <RelayOnlyField />
            </dd>
          </div>
          <div>
            <dt>How to stop</dt>
            <dd>
              A key or the mouse in any tab of this site stops the work immediately, until you leave
              again. {otherPrograms} Unfinished work may stay paused in memory for up to{' '}
              {duration(pausedRunMsMax)}. Press “Stop donating” or close the tab to stop for good.
              Clearing this site’s data removes everything.
            </dd>
          </div>
        </dl>
      </section>
    </>
  );
}

/** With fewer members the text alone is clearer. */
const dotsMin = 4;

/** Who is online, as text, and as dots if there are many. */
function LiveActivity() {
  const met = useSnapshot(joinedMembers);
  const jobs = useSnapshot((snapshot) => snapshot.jobs);
  const isDormant = useSnapshot(({ phase }) => phase.kind === 'dormant');
  const isCutOff = useSnapshot(({ relay }) => relay?.isCutOff === true);
  if (isCutOff) return null;
  const members = onePerMachine(met ?? []);
  const { machines, donors, cores, busy, perSecond, underWay } = groupActivityOf(
    members,
    jobs ?? [],
  );
  return (
    <div className="live">
      {members.length < dotsMin ? null : (
        <svg
          viewBox="0 0 600 64"
          role="img"
          aria-label={`${plural(machines, 'machine')} here, ${busy} of them computing`}
          preserveAspectRatio="xMidYMid meet"
        >
          {members.slice(0, 24).map((member, i) => {
            const x = 300 + (i % 2 === 0 ? 1 : -1) * Math.ceil(i / 2) * 24;
            const y = 32 + Math.sin(i * 2.4) * 13;
            return (
              <g
                key={member.peer}
                className={`live-dot ${isWorking(member) ? 'computes' : isDonating(member) ? 'gives' : 'looks'}`}
                transform={`translate(${x} ${y.toFixed(1)})`}
              >
                <title>{i === 0 ? 'you' : nameOf(member.identity)}</title>
                <circle className="live-halo" r={11} />
                <circle className="live-core" r={i === 0 ? 7.5 : 6} />
              </g>
            );
          })}
        </svg>
      )}
      <p className="sm">
        {met === undefined ? (
          <span className="mute">
            {isDormant ? 'Touch the page to see who is here.' : 'Looking for others …'}
          </span>
        ) : machines === 1 ? (
          'You are the only one here right now. Lull still works: your own tab can compute your jobs.'
        ) : (
          <>
            <b>{plural(machines, 'machine')} here now</b>,{' '}
            {donors === 0
              ? 'nobody donating'
              : `${plural(donors, 'donates', 'donate')}${cores === 0 ? ', in use right now' : ` ${plural(cores, 'core')}`}`}
            {perSecond > 0 ? `, ${rate(perSecond)} items a second` : ''}
            {underWay > 0 ? ` · ${plural(underWay, 'job')} under way` : ''}
          </>
        )}
      </p>
    </div>
  );
}

const isDonating = ({ offer }: Member) => offer !== null && offer.state !== 'off';
