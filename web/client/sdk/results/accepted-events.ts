// Turns the results that a submitter has read into `accepted` events (rule 6).
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { eventBytesMax } from '../../../protocol/limits.ts';
import type { DecidedSpan } from '../../../protocol/contracts/ledger.ts';
import { acceptedSpansMax, type EventBody } from '../../../protocol/jobs/ledger-event.ts';

type AcceptedEvent = Extract<EventBody, { kind: 'accepted' }>;

/** The records of raised calls must fit into one event beside `acceptedSpansMax` spans. */
const raisedBytesMax = eventBytesMax / 8;

export function acceptedEvents(spans: readonly DecidedSpan[]): AcceptedEvent[] {
  const events: AcceptedEvent[] = [];
  let raisedBytes = 0;
  for (const { range, event, checked, shard, raised } of spans) {
    const bytes = raised ? encodeWire({ raised }).length : 0;
    raisedBytes += bytes;
    if (
      (events.at(-1)?.spans.length ?? Infinity) >= acceptedSpansMax ||
      raisedBytes > raisedBytesMax
    ) {
      events.push({ kind: 'accepted', spans: [] });
      raisedBytes = bytes;
    }
    events.at(-1)!.spans.push({
      range,
      event,
      ...(checked?.nondeterministic && !shard && { unsteady: true }),
      ...(raised && { raised }),
    });
  }
  return events;
}
