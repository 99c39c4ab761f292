// Lists an app's keepers and their roles, and lets the owner switch the primary.
import { nameOf } from '../../lib/identity/generated-names.ts';
import { mayStopCalls } from '../../protocol/app-schemas.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { isStoreNode } from '../../protocol/donors/offer.ts';
import type { App, AppInfo } from '../../client/api/app-types.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { PeerName, type Tone } from '../components/widgets.tsx';
import { useCommand, useSnapshot } from '../shell/deps.ts';

const unreachable = 'unreachable';

/** An app's keepers as this tab sees them, the primary first. */
function useKeepers({ members, problem }: AppInfo) {
  const groupMembers = useSnapshot((snapshot) => snapshot.group?.members);
  const neighbours = useSnapshot((snapshot) => snapshot.groups?.value.neighbours);
  const responds = !mayStopCalls(problem);
  const isRemote = responds && !groupMembers?.some(({ peer }) => members.includes(peer));
  return members.map((peer, index) => {
    const member = groupMembers?.find((one) => one.peer === peer);
    const remote = neighbours
      ?.flatMap((group) => (group.up ? group.members : []))
      .find((one) => one.peer === peer);
    const [tone, role] =
      remote === undefined && !isRemote
        ? roleOf(member, index === 0 && responds)
        : ['tide', 'in another group'];
    const fallbackName = isRemote ? nameOf(peer) : 'A donor who left';
    return { peer, identity: (member ?? remote)?.identity, fallbackName, tone, role };
  });
}

/** A keeper that has left stays a member until it is replaced, but its copy is of no use. */
export function ReachableCopies({ info }: { info: AppInfo }) {
  const reachable = useKeepers(info).filter(({ role }) => role !== unreachable);
  return `${reachable.length} of ${info.replicas}`;
}

export function KeepersCard({ app, info }: { app: App; info: AppInfo }) {
  const keepers = useKeepers(info);
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const { run, busy, error } = useCommand();
  const { members, replicas } = info;
  return (
    <section className="card stack" aria-label="Keepers">
      <h2>Keepers</h2>
      <ul className="keepers">
        {keepers.map(({ peer, identity, fallbackName, tone, role }) => (
          <li key={peer} className="between">
            <span>
              <i className={`dot ${tone}`} />
              {identity === undefined ? fallbackName : <PeerName identity={identity} self={own} />}
            </span>
            <span className="mute sm">{role}</span>
          </li>
        ))}
      </ul>
      <p className="hint">
        {members.length > 2
          ? 'If a keeper leaves, the others continue and find a replacement.'
          : 'With fewer than three copies, the app pauses whenever a keeper is offline.'}
        {members.length < replicas && info.problem === ''
          ? ` It grows to ${replicas} as more people donate.`
          : ''}
        {info.asleep ? ' It is asleep; the next call wakes it.' : ''}
      </p>
      {info.owner === own && members.length > 1 ? (
        <div>
          <button
            type="button"
            className="btn ghost small"
            disabled={busy}
            onClick={() => run(() => app.move())}
          >
            Switch primary
          </button>
        </div>
      ) : null}
      <ErrorMessage>{error}</ErrorMessage>
    </section>
  );
}

function roleOf(keeper: Member | undefined, isPrimary: boolean): [Tone, string] {
  if (keeper?.status !== 'alive') return ['coral', unreachable];
  if (isStoreNode(keeper.offer)) return ['tide', 'stores the log'];
  if ((keeper.offer?.sandbox.workersAllowed ?? 0) === 0) return ['dusk', 'busy'];
  return ['tide', isPrimary ? 'primary' : 'replica'];
}
