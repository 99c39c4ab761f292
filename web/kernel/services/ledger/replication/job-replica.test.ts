import { expect, test } from 'vitest';
import type { GroupId } from '../../../../lib/ids.ts';
import { failure } from '../../../../lib/outcome.ts';
import type { EventBody } from '../../../../protocol/jobs/ledger-event.ts';
import {
  eventOf,
  manifestOf,
  someEvent,
  someGroup,
  someIdentity,
  someJob,
} from '../../../testing/fake-jobs.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { JobLog } from '../storage/job-log.ts';
import { JobReplica } from './job-replica.ts';
import { JobRoles } from '../job-roles.ts';

const [home, first, second, reader] = [someGroup(1), someGroup(2), someGroup(3), someGroup(4)];

/**
 * After how many seconds a tab of `group` takes over; undefined if it does not within three
 * minutes.
 */
async function takeover(
  group: GroupId,
  reachable: readonly GroupId[],
): Promise<number | undefined> {
  const clock = new VirtualClock();
  const log = new JobLog({ id: someJob, manifest: { ...manifestOf(10), v: 3, home } } as never);
  log.fold.add(someEvent(1), eventOf({ kind: 'homed', term: 1, groups: [home, first, second] }));
  const self = { identity: someIdentity(9), group: () => group };
  const roles = Object.assign(new JobRoles(self as never), {
    view: { answersFor: [group], neighbours: [] },
  });
  const written: EventBody[] = [];
  const host = {
    roles,
    context: { self, platform: { clock }, ask: async () => failure('unreachable', 'No tracker.') },
    groups: { sync: async (_: JobLog, other: GroupId) => reachable.includes(other) },
    writer: { write: (_: JobLog, body: EventBody) => written.push(body) },
  };
  const replica = new JobReplica(host as never, log);
  for (let seconds = 0; seconds < 180; seconds++) {
    replica.tick(1);
    await clock.advance(1_000);
    if (written.length > 0) return seconds;
  }
  return undefined;
}

test('standbys take over by rank, and a reader last', async () => {
  expect([
    await takeover(first, []),
    await takeover(second, []),
    await takeover(reader, []),
  ]).toEqual([20, 40, 60]);
});

test('no group takes over from a responsive home, and no reader while a standby responds', async () => {
  expect(await takeover(first, [home])).toBeUndefined();
  expect(await takeover(reader, [second])).toBeUndefined();
});
