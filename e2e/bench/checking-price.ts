// Measures what the default check costs, on full kernels in virtual time.
import { lullOf } from '../../web/client/sdk/testing/lull-of.ts';
import { TestGroup } from '../../web/kernel/testing/test-group.ts';

const itemMs = 2_000;
const hourMs = 3_600_000;

async function measure(donors: number, items: number, hasStrangers: boolean) {
  let runs = 0;
  const script = (index: number) => (runs++, { ms: itemMs, value: index });
  const group = new TestGroup({ seed: `price ${donors} ${items}`, script });
  const peers = [await group.start('submitter')];
  for (let n = 0; n < donors; n++) peers.push(await group.start(`donor ${n}`));
  for (const donor of peers.slice(1)) await group.donate(donor);
  await group.joined(peers, donors);
  const lull = lullOf(group, peers[0]!, undefined, { hasStrangers });
  const began = group.clock.now();
  await group.clock.finish(
    lull.map('export default (n) => n', { range: [0, items] }).values(),
    hourMs,
  );
  return { runs: runs / items, seconds: (group.clock.now() - began) / 1_000 };
}

export async function checkingPrice(): Promise<void> {
  for (const items of [20, 400])
    for (const donors of [2, 3, 10]) {
      const [plain, checked] = [
        await measure(donors, items, false),
        await measure(donors, items, true),
      ];
      console.log(
        `${items} items on ${donors} donors: ${checked.runs.toFixed(2)} runs an item (unchecked ${plain.runs.toFixed(2)}), ${checked.seconds.toFixed(0)} s instead of ${plain.seconds.toFixed(0)} s`,
      );
    }
}
