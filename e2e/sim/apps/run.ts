// Simulates one replicated app, a list, on full kernels. Every tab appends and reads during
// partitions, donor stops, moves, upgrades, and crashes that lose unflushed writes. Afterwards the
// app must respond again, and the call history must be linearizable.
import { unwrap } from '../../../web/lib/outcome.ts';
import { encodeValue } from '../../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../../web/data/values/decode-value.ts';
import { certifiedNoncePrefix } from '../../../web/protocol/app-schemas.ts';
import { appsContract, type AppView } from '../../../web/protocol/contracts/apps.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import { resourcesContract } from '../../../web/protocol/contracts/resources.ts';
import { serviceCatalogue, type AnyServiceFactory } from '../../../web/kernel/service-catalogue.ts';
import type { Storage } from '../../../web/platform/ports.ts';
import type { Bus } from '../../../web/platform/service.ts';
import { listSandbox } from '../../../web/kernel/testing/list-app-sandbox.ts';
import { TestGroup, type TestPeer } from '../../../web/kernel/testing/test-group.ts';
import { SeededRng } from '../seeded-rng.ts';
import {
  checkLinearizable,
  type SequentialModel,
  type HistoryOperation,
} from '../monitors/linearizability.ts';
import { TabStorage } from '../world/tab-storage.ts';

const donorCount = 5;
const longTimeout = { timeoutMs: 300_000 };

/** `answer` is undefined if the call got no reply. */
interface ListCall {
  readonly value: number | 'all';
  readonly answer: unknown;
}

const listModel: SequentialModel<ListCall, readonly number[]> = {
  initial: [],
  step(list, { value, answer }) {
    if (value === 'all') return String(answer) === String(list) ? list : undefined;
    return answer === undefined || answer === list.length + 1 ? [...list, value] : undefined;
  },
  isReadOnly: ({ value }) => value === 'all',
  key: String,
};

export interface AppRunResult {
  readonly answered: number;
  readonly faults: readonly string[];
  readonly violations: readonly string[];
}

/** `service` replaces the apps service in every tab. */
export async function simulateApp(
  seed: string,
  faultCount: number,
  service?: AnyServiceFactory,
): Promise<AppRunResult> {
  const draw = new SeededRng(seed);
  const group = new TestGroup({
    seed,
    network: { jitterMs: draw.int(0, 30) },
    script: () => 'hang',
  });
  const { clock, network } = group;
  const services =
    service === undefined ? serviceCatalogue : new Map([...serviceCatalogue, ['apps', service]]);
  const tabs: TestPeer[] = [];
  const bugs: string[][] = [];
  const disks = new Map<string, TabStorage>();
  const diskFaults = { refuse: 0, full: false, writeMsMax: draw.pick([2, 20, 100]) };
  const start = async (name: string, identityOf = name) => {
    const storage = (inner: Storage) => {
      disks.set(
        name,
        new TabStorage(inner, clock, draw, diskFaults, {
          writing: () => undefined,
          written: () => undefined,
        }),
      );
      return disks.get(name)!;
    };
    const tab = await group.start(name, {
      sandbox: listSandbox(clock),
      services,
      storage,
      identityOf,
    });
    bugs.push(tab.bugs);
    return tab;
  };
  while (tabs.length <= donorCount) tabs.push(await start(`tab ${tabs.length}`));
  let { bus } = tabs[0]!.kernel;
  for (const donor of tabs.slice(1)) await group.donate(donor);
  await group.joined(tabs, donorCount);
  const { app, image } = await clock.finish(hostListApp(bus, clock.wall()));
  let view: AppView | undefined;
  const watch = () => bus.watch(appsContract, 'apps', ({ apps }) => ([view] = apps));
  watch();

  const history: HistoryOperation<ListCall>[] = [];
  let logicalTime = 0;
  const callApp = async ({ kernel }: TestPeer, isRead: boolean) => {
    const call = logicalTime++;
    const value = isRead ? 'all' : call;
    // Recorded first, because its tab may crash.
    const historyIndex =
      history.push({ op: { value, answer: undefined }, call, returned: Infinity }) - 1;
    const reply = await kernel.bus.ask(
      appsContract.callApp,
      { app, call: 0 },
      { buffers: [encodeValue(value)], ...longTimeout },
    );
    if (!reply.ok) return undefined;
    const answer = decodeValue(reply.value.buffers[0]!);
    history[historyIndex] = { op: { value, answer }, call, returned: logicalTime++ };
    return answer;
  };
  const calling = new Set<TestPeer>();
  const callers = new Map<TestPeer, Promise<void>>();
  const keepCalling = async (tab: TestPeer) => {
    calling.add(tab);
    while (calling.has(tab)) {
      await callApp(tab, draw.chance(0.2));
      await new Promise<void>((resolve) => void clock.after(draw.int(0, 1_500), resolve));
    }
  };
  for (const tab of tabs) callers.set(tab, keepCalling(tab));

  /** Crashes all victims at the same instant. */
  const crash = async (victims: readonly TestPeer[]) => {
    for (const tab of victims) {
      network.crash(tab.kernel.self.peer);
      group.directory.crash(tab.kernel.self.peer);
      disks.get(tab.name)!.die();
      calling.delete(tab);
      callers.delete(tab);
      void tab.kernel.stop();
    }
    await clock.advance(draw.pick([0, 500, 5_000]));
  };
  const identities = new Map<string, string>();
  const replace = async (tab: TestPeer, name = tab.name) => {
    identities.set(name, identities.get(tab.name) ?? tab.name);
    const back = await start(name, identities.get(name));
    tabs[tabs.indexOf(tab)] = back;
    callers.set(back, keepCalling(back));
    if (back === tabs[0]) {
      ({ bus } = back.kernel);
      watch();
    }
    return back;
  };
  const restart = async (victims: readonly TestPeer[]) => {
    await crash(victims);
    for (const tab of draw.shuffled(victims)) {
      await replace(tab);
      await clock.advance(draw.pick([0, 0, 1_000]));
    }
  };

  const peerOf = (tab: TestPeer) => tab.kernel.self.peer;
  const primary = () => tabs.find((tab) => peerOf(tab) === view?.standing?.primary) ?? tabs[1]!;
  const cutOff = (side: readonly TestPeer[]) =>
    network.partition(side.map(peerOf), tabs.filter((tab) => !side.includes(tab)).map(peerOf));
  const setDonating = (tab: TestPeer, donating: boolean) =>
    void tab.kernel.bus.ask(resourcesContract.setConsent, { donating });
  const faultActions: Record<string, () => unknown> = {
    'primary restarted': () => restart([primary()]),
    'some restarted': () => restart(draw.shuffled(tabs).slice(0, draw.int(2, donorCount))),
    'all restarted': () => restart([...tabs]),
    'primary cut off': () => cutOff([primary()]),
    'cut in two': () => cutOff(draw.shuffled(tabs).slice(0, draw.int(2, 3))),
    'primary deaf': () =>
      tabs.forEach((tab) => network.cut(peerOf(tab), peerOf(primary()), 'one-way')),
    stop: () => setDonating(primary(), false),
    move: () => void bus.ask(appsContract.moveApp, { app, to: null }, longTimeout),
    upgrade: () => void bus.ask(appsContract.reviseApp, { app, change: image }, longTimeout),
  };
  const faults: string[] = [];
  await clock.advance(draw.int(2_000, 4_000));
  // Only once, and one of three: losing half of the logs correctly stops the app permanently.
  if (draw.chance(0.5)) {
    await clock.until(() => view?.standing?.members.length === 3, 30_000, 'three keepers');
    // The standing names a new member before the change is committed.
    await clock.advance(1_000);
    faults.push('disk lost');
    const victim = primary();
    await crash([victim]);
    await group.donate(await replace(victim, 'new disk'));
  }
  while (faults.length < faultCount) {
    faults.push(draw.pick(Object.keys(faultActions)));
    await faultActions[faults.at(-1)!]!();
    await clock.advance(draw.pick([100, 700, 2_000, 4_000, 12_000]));
    if (faults.length < faultCount && draw.chance(0.3)) continue;
    network.heal();
    for (const tab of tabs.slice(1)) setDonating(tab, true);
    await clock.advance(draw.int(0, 3_000));
  }
  calling.clear();
  await clock.finish(Promise.all(callers.values()), longTimeout.timeoutMs);

  let list: unknown;
  for (let tries = 0; tries < 6 && list === undefined; tries++)
    list = await clock.finish(callApp(tabs[0]!, true));
  const verdict = Array.isArray(list)
    ? verdictOf(history, list)
    : [`the app did not recover: ${view?.problem}`];
  return {
    answered: history.filter(({ returned }) => returned < Infinity).length,
    faults,
    violations: [...verdict, ...bugs.flat()],
  };
}

/**
 * The final read shows which unanswered writes took effect and where, so the search need not try
 * their orders.
 */
function verdictOf(
  history: readonly HistoryOperation<ListCall>[],
  list: readonly unknown[],
): string[] {
  const effective = history.flatMap((one) => {
    const { value, answer } = one.op;
    return answer !== undefined
      ? [one]
      : list.includes(value)
        ? [{ ...one, op: { value, answer: list.indexOf(value) + 1 } }]
        : [];
  });
  const verdict = checkLinearizable(listModel, effective);
  if (verdict.kind === 'violated')
    return [`not linearizable after ${verdict.explained.length} calls`];
  return verdict.kind === 'unknown' ? ['too many calls overlap to check them'] : [];
}

async function hostListApp(bus: Bus, now: number) {
  const expires = now + 3_600_000;
  const put = await bus.ask(
    blocksContract.putObject,
    { name: '', type: '', expires, segments: [0] },
    { buffers: [Uint8Array.of(1)] },
  );
  const code = unwrap(put).body.id;
  const image = {
    code,
    codeHash: unwrap(await bus.ask(blocksContract.getManifest, { id: code })).body.manifest
      .segments[0]!.hash,
  };
  const { network, identity: owner } = bus.self;
  const settings = {
    v: 2,
    name: 'A list',
    nonce: certifiedNoncePrefix.padEnd(32, '0'),
    runtime: 'js',
    replicas: 3,
    callMs: 1_000,
  } as const;
  const manifest = { ...settings, ...image, network, owner, createdAt: now, expires };
  return {
    app: unwrap(await bus.ask(appsContract.createApp, { manifest }, longTimeout)).body.app,
    image,
  };
}
