// Creates the public API on the kernel of a test peer.
import { countLines } from '../../../../worker/codec/count-lines.ts';
import { packPage } from '../../../../worker/codec/pack-item-pages.ts';
import { packTable } from '../../../../worker/codec/pack-table-pages.ts';
import type { LineScanState } from '../../../lib/encoding/line-count.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { Bus } from '../../../platform/service.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { testSigner } from '../../../kernel/testing/test-crypto.ts';
import type { TestPeer } from '../../../kernel/testing/test-group.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import { createLull } from '../lull.ts';
import type { LocalLull } from '../jobs/job-feed.ts';

/** Packs values in-process, in place of the page's Worker. */
const codec = {
  countLines: (bytes: Uint8Array, before: LineScanState) =>
    Promise.resolve(countLines(bytes, before)),
  packTable,
  packPage,
};

/** Each tab's random numbers are seeded by its name. Pass `bus` to intercept requests. */
export function lullOf(
  group: { readonly clock: Clock },
  peer: Pick<TestPeer, 'name' | 'kernel'>,
  bus: Bus = peer.kernel.bus,
  host: Partial<KernelHost> = {},
): LocalLull {
  return createLull({ ...hostOf(group, peer, bus), ...host });
}

export function hostOf(
  group: { readonly clock: Clock },
  peer: Pick<TestPeer, 'name' | 'kernel'>,
  bus: Bus = peer.kernel.bus,
): KernelHost {
  return {
    started: Promise.resolve(),
    bus: () => bus,
    onKernel: (listener) => {
      listener(bus);
      return () => undefined;
    },
    clock: group.clock,
    random: seededRandom(`page ${peer.name}`),
    codec,
    signerOf: (seed) => Promise.resolve(testSigner(seed.join())),
  };
}
