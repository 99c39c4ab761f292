// The storage service lends this tab's store to users, as a device. Unlike an object, a value can
// be replaced, has no copies, and is served only to the identity that stored it.
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { FaultError, ignoreFault, unwrap } from '../../../lib/outcome.ts';
import {
  jobLifeMsDefault,
  storedValuesBytesMax,
  storedValuesShare,
} from '../../../protocol/limits.ts';
import { abuseContract } from '../../../protocol/contracts/abuse.ts';
import { resourcesContract, type ResourceState } from '../../../protocol/contracts/resources.ts';
import { storageContract } from '../../../protocol/contracts/storage.ts';
import { retentionOf } from '../../../protocol/objects/retention.ts';
import { Denied, nothingDenied } from '../../../protocol/operator/deny-list.ts';
import { Semaphore } from '../../../platform/runtime/semaphore.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import { WithBuffers, type Call, type ServiceFactory } from '../../../platform/service.ts';
import { chargeOf, ValueStore, type Address, type Entry } from './value-store.ts';

const sweepEveryMs = 60_000;
const waitingMax = 256;
/** One identity may take this share of the room for values, so that it leaves some for others. */
const shareOfOne = 1 / 4;
const MiB = 1024 * 1024;
const hourMs = 3_600_000;

export const storageService: ServiceFactory<typeof storageContract> = (context) => {
  const { platform, self, scope, expiryClock } = context;
  const durable = platform.storage.durable && platform.profileRole !== 'second';
  const store = new ValueStore(platform.storage);
  const turns = new Semaphore(1, waitingMax);
  let denied = nothingDenied;

  /** Runs one request at a time, so that concurrent writes cannot exceed a quota together. */
  const inTurn = <T>(task: () => T | Promise<T>) => turns.run(() => store.load().then(task));

  /** Counts the values against the donor's storage limit. Returns whether `moreBytes` fit too. */
  async function reserve(moreBytes = 0): Promise<boolean> {
    const usedBytes = chargeOf(store.entries());
    const request = { holder: 'storage', usedBytes, wantedBytes: usedBytes + moreBytes };
    const reply = await context.ask(blocksContract.reserveQuota, request);
    if (usedBytes > 0) sweeper.start(sweepEveryMs);
    return unwrap(reply).body.grantedBytes >= request.wantedBytes;
  }

  const isDropped = ({ owner, expiresAt }: Entry) =>
    (owner !== self.identity && denied.identityDenial(owner) !== undefined) ||
    retentionOf({ expires: expiresAt }, expiryClock.time()).verdict === 'drop';

  const sweep = () =>
    void inTurn(async () => {
      if (store.entries().length === 0) return;
      await store.delete(store.entries().filter(isDropped));
      await reserve();
    }).catch((error: unknown) => {
      ignoreFault(error);
      sweeper.start(sweepEveryMs);
    });
  const sweeper: Timer = new Timer(scope, sweep);

  function checkConsent({ identity, local }: Call, { donating, limits }: ResourceState): void {
    if (local) return;
    if (!durable) throw new FaultError('refused', 'The peer has no persistent storage.');
    const isLending = donating || platform.profileRole === 'store';
    // Both cases get the same message, because the block list is private.
    if (identity !== self.identity && (!isLending || limits.never.includes(identity)))
      throw new FaultError('refused', 'The peer has not agreed to store your data.');
  }

  async function makeRoom(entry: Entry, { limits }: ResourceState): Promise<void> {
    const moreBytes = chargeOf([entry]) - chargeOf([store.entryAt(entry)]);
    if (moreBytes <= 0) return;
    const roomBytes = Math.min(storedValuesBytesMax, storedValuesShare * limits.storageMiB * MiB);
    const shareBytes = Math.floor(shareOfOne * roomBytes);
    if (chargeOf(store.entriesOf(entry.owner)) + moreBytes > shareBytes)
      throw new FaultError('storage', `Your values may take ${shareBytes} bytes on this peer.`);
    if (chargeOf(store.entries()) + moreBytes > roomBytes || !(await reserve(moreBytes)))
      throw new FaultError('storage', 'The peer has no room for more values.');
  }

  async function replace(call: Call) {
    const [value] = call.buffers;
    if (value === undefined) throw new FaultError('malformed', 'There is no value to store.');
    // The expiry is rounded up to a whole hour, because a finer date would reveal the clock.
    const expiresAt = Math.ceil((platform.clock.wall() + jobLifeMsDefault) / hourMs) * hourMs;
    const entry = { ...addressOf(call), bytes: value.length, expiresAt };
    const resources = unwrap(await context.ask(resourcesContract.getState, {})).body;
    checkConsent(call, resources);
    try {
      await makeRoom(entry, resources);
      await store.write(entry, value);
    } finally {
      await reserve();
    }
    return { ...withoutOwner(entry), durable };
  }

  return {
    contract: storageContract,
    handlers: {
      getValue: async (_, call) => {
        const value = await inTurn(() => store.read(addressOf(call)));
        if (value === undefined)
          throw new FaultError('not-found', 'You have no value with this key on this peer.');
        return new WithBuffers({}, [value]);
      },
      listValues: async (_, { identity, path }) => {
        const prefix = path.map((segment) => `${segment}/`).join('');
        return (await inTurn(() => store.entriesOf(identity)))
          .filter(({ key }) => `${key}/`.startsWith(prefix))
          .toSorted((a, b) => (a.key < b.key ? -1 : 1))
          .map(withoutOwner);
      },
      setValue: (_, call) => inTurn(() => replace(call)),
      deleteValue: (_, call) =>
        inTurn(async () => {
          const entry = store.entryAt(addressOf(call));
          if (entry === undefined) return false;
          await store.delete([entry]);
          await reserve();
          return true;
        }),
    },
    start() {
      context.watch(abuseContract, 'denied', ({ entries }) => (denied = new Denied(entries)));
      sweep();
    },
  };
};

function addressOf({ identity, path }: Call): Address {
  if (path.length === 0)
    throw new FaultError('malformed', 'The URI must end with a key, as in storage/values/notes.');
  return { owner: identity, key: path.join('/') };
}

const withoutOwner = ({ key, bytes, expiresAt }: Entry) => ({ key, bytes, expiresAt });
