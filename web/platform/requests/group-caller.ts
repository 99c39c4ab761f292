// Calls another group through any of its members. It sticks to the member that last responded, so
// that one link serves all calls.
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { GroupId, PeerId } from '../../lib/ids.ts';
import { failure, type Outcome } from '../../lib/outcome.ts';
import { groupPeersMax } from '../../protocol/limits.ts';
import { trackerContract } from '../../protocol/contracts/tracker.ts';
import type { Bus } from '../service.ts';

const cachedContactsMax = 256;
const contactsTriedMax = 3;

export class GroupCaller {
  readonly #contacts = new Map<GroupId, PeerId>();

  /** Contacts to try last, because their replies were of no use. */
  readonly #passedOver = new Map<GroupId, PeerId[]>();

  constructor(private readonly bus: Bus) {}

  /** Suggests a member to try first, unless a contact is already cached. */
  suggest(group: GroupId, peer: PeerId | undefined): void {
    if (peer === undefined || this.#contacts.has(group)) return;
    this.#contacts.set(group, peer);
    evictOldest(this.#contacts, cachedContactsMax);
  }

  /** Makes the next call go to another member, so that none can speak for its group for ever. */
  rotate(group: GroupId): void {
    const contact = this.#contacts.get(group);
    if (contact === undefined) return;
    this.#contacts.delete(group);
    const others = (this.#passedOver.get(group) ?? []).filter((peer) => peer !== contact);
    this.#passedOver.set(group, [...others, contact].slice(-groupPeersMax));
    evictOldest(this.#passedOver, cachedContactsMax);
  }

  /** Returns the first success, or else the last fault. */
  async call<T>(
    group: GroupId,
    request: (peer: PeerId) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    if (group === this.bus.self.group()) return request(this.bus.self.peer);
    const cached = this.#contacts.get(group);
    let outcome: Outcome<T> =
      cached === undefined
        ? failure('unreachable', 'No member of that group is online.')
        : await request(cached);
    if (outcome.ok) return outcome;
    const found = await this.bus.ask(trackerContract.getContacts, { group });
    const passedOver = this.#passedOver.get(group) ?? [];
    const others = [
      ...new Set([...(found.ok ? found.value.body.contacts : []), ...passedOver.slice(-1)]),
    ]
      .filter((peer) => peer !== cached)
      .toSorted((a, b) => passedOver.indexOf(a) - passedOver.indexOf(b));
    // Without the server, the old contact may be the only route.
    if (found.ok && found.value.body.online) this.#contacts.delete(group);
    for (const peer of others.slice(0, contactsTriedMax)) {
      outcome = await request(peer);
      if (!outcome.ok) continue;
      this.#contacts.delete(group);
      this.suggest(group, peer);
      break;
    }
    return outcome;
  }
}
