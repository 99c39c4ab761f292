// Measures how well one pool uses real tabs in rounds across two groups, and what its calls cost
// the gateway.
import { openCluster } from '../harness/cluster.ts';
import { openDonorWith, runRounds, type Round } from '../harness/pool-rounds.ts';
import { report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

/** Times a pool's rounds, except for the first, which starts Python on every core. */
async function measure(groupSize: number, cores: number[], shapes: string[]): Promise<Round[]> {
  const { cluster, close } = await openCluster({ GROUP_PEERS_MAX: String(groupSize) });
  try {
    for (const count of cores) await openDonorWith(count, cluster);
    return (await runRounds(cluster.server.url, shapes)).slice(1);
  } finally {
    await close();
  }
}

export async function rounds(): Promise<void> {
  const measured = await measure(2, [2, 2, 1], ['30x4', ...Array<string>(9).fill('5x2')]);
  const seconds = bootstrapMedian(measured.map((round) => round.seconds));
  report('a round of five 2 s calls on five cores in two groups, s', seconds, 3, '', 'at most');
}

export async function feed(): Promise<void> {
  const measured = await measure(24, [1, 7], ['32x3', '160x1', '960x1']);
  for (const [n, calls] of [160, 960].entries()) {
    const { gatewayMsPerCall, seconds } = measured[n]!;
    console.log(
      `${calls} calls of 1 s on 8 cores: ${seconds.toFixed(1)} s, and ${gatewayMsPerCall.toFixed(1)} CPU ms of the gateway for each`,
    );
  }
}
