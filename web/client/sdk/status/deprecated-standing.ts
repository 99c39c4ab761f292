// Implements job.standing(): a job's status under the names that earlier clients and the gateway
// use.
import type { JobStatus, Standing } from '../../api/status-types.ts';

export function toStanding({
  members,
  message,
  leasedItems,
  histories,
  decisions: _decisions,
  advice: _advice,
  ...status
}: JobStatus): Standing {
  return {
    members: members.map(({ reason, reasonCode: _code, ...member }) => ({
      ...member,
      why: reason,
    })),
    ...status,
    sentence: message,
    lentItems: leasedItems,
    ...(histories && {
      journeys: histories.map(({ runs, ...history }) => ({ ...history, stretches: runs })),
    }),
  };
}
