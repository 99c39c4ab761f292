import type { MemberStatus, JobStatus } from '../../../client/api/types.ts';
import { CollapsibleCard } from '../../components/collapsible-card.tsx';
import { PeerName, Pill, Skeleton } from '../../components/widgets.tsx';
import { memberActivityOf, formatQueueStatus } from './group-status-format.ts';
import { formatWaitingMachines } from './waiting-reason.ts';

/** What each member of the group reports doing for the job, or why it is idle. */
export function MembersCard({
  status,
  own,
  paused,
}: {
  status: JobStatus | null;
  own: string | undefined;
  paused: boolean;
}) {
  const members = status?.members.filter(({ reasonCode }) => reasonCode !== 'other-tab') ?? [];
  return (
    <CollapsibleCard title="Machines" note="what each does for this job, or why it waits">
      {status === null ? (
        <Skeleton lines={4} />
      ) : (
        <>
          <p className="sm">
            {paused ? 'The job is paused: no new parts start. ' : null}
            {formatQueueStatus({ ...status, members })}
            {paused ? null : <span className="mute"> {formatWaitingMachines(status)}</span>}
          </p>
          <div className="scroll">
            <table className="compact">
              <thead>
                <tr>
                  <th scope="col">Machine</th>
                  <th scope="col">Activity</th>
                  <th
                    scope="col"
                    className="wide"
                    title="Whether the steward has allocated this member to the job"
                  >
                    Allocated
                  </th>
                </tr>
              </thead>
              <tbody>
                {members.map((member) => (
                  <MemberRow key={member.peer} member={member} own={own} />
                ))}
              </tbody>
            </table>
          </div>
        </>
      )}
    </CollapsibleCard>
  );
}

function MemberRow({ member, own }: { member: MemberStatus; own: string | undefined }) {
  const { tone, word, more } = memberActivityOf(member);
  const { allocated } = member;
  return (
    <tr>
      <td className="nowrap">
        <PeerName identity={member.identity} self={own} />
      </td>
      <td>
        <Pill tone={tone}>{word}</Pill> <span className="sm mute">{more}</span>
      </td>
      <td className="wide">
        {allocated === null ? (
          <span className="mute">–</span>
        ) : (
          <Pill tone={allocated ? 'tide' : 'mute'}>{allocated ? 'yes' : 'no'}</Pill>
        )}
      </td>
    </tr>
  );
}
