// Formats the result table of a large-scale run and its reference run.
import type { ScaleResult } from './run.ts';

const kindsShown = 14;
const formatMiB = (bytes: number) => `${(bytes / 2 ** 20).toFixed(0)} MiB`;
const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;
const perPart = (result: ScaleResult, amount: number) => amount / Math.max(1, result.parts);

const rows: readonly (readonly [name: string, of: (result: ScaleResult) => string])[] = [
  ['peers', ({ peers }) => String(peers)],
  ['groups', ({ groups }) => String(groups)],
  ['jobs', ({ jobs }) => String(jobs)],
  ['items, each with one result', ({ items }) => String(items)],
  ['committed parts', ({ parts }) => String(parts)],
  ['items computed redundantly', ({ surplusItems }) => String(surplusItems)],
  ['messages', ({ messages }) => `${(messages / 1e6).toFixed(2)} M`],
  ['lost and retransmitted', ({ lost }) => `${(lost / 1e6).toFixed(2)} M`],
  ['messages per committed part', (result) => perPart(result, result.messages).toFixed(0)],
  ['kB per committed part', (result) => (perPart(result, result.bytes) / 1_000).toFixed(1)],
  [
    'of them until the faults are over',
    (result) => (perPart(result, result.bytesByCalm) / 1_000).toFixed(1),
  ],
  [
    'messages per peer and second',
    ({ messages, peers, virtualMs }) => (messages / peers / (virtualMs / 1_000)).toFixed(1),
  ],
  [
    "bytes of a job's clock, mean and max",
    ({ clockBytes, clockBytesMax }) => `${clockBytes}, ${clockBytesMax}`,
  ],
  ['ledgers that keep a job', ({ replicas }) => replicas.toFixed(1)],
  ['after the last fault: every tab sees its group', ({ gatherMs }) => seconds(gatherMs)],
  ['then: every job has ended', ({ finishMs }) => seconds(finishMs)],
  [
    'then: all ledgers are equal',
    ({ convergeMs, rounds }) => `${seconds(convergeMs)}, ${rounds} rounds`,
  ],
  ['members of other groups listed, at most', ({ strangersMax }) => String(strangersMax)],
  ['virtual time', ({ virtualMs }) => seconds(virtualMs)],
  ['time', ({ wallMs }) => seconds(wallMs)],
  ['peak memory', ({ rssBytes }) => formatMiB(rssBytes)],
  ['peak heap per peer', ({ heapBytes, peers }) => `${(heapBytes / peers / 1_000).toFixed(0)} kB`],
];

export function formatScaleTable(results: readonly ScaleResult[]): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  const lines = rows.map(
    ([name, of]) =>
      `${name.padEnd(width)}  ${results.map((result) => of(result).padStart(14)).join('  ')}`,
  );
  const largest = results.at(-1)!;
  const kinds = largest.kinds
    .slice(0, kindsShown)
    .map(
      ({ name, messages, bytes }) =>
        `  ${name.padEnd(34)} ${((100 * messages) / largest.messages).toFixed(1).padStart(5)} % of messages ${((100 * bytes) / largest.bytes).toFixed(1).padStart(5)} % of bytes`,
    );
  return `${lines.join('\n')}\ntraffic by kind:\n${kinds.join('\n')}\n`;
}

/** How much more traffic a part costs in the large run than in the reference run. */
export function trafficGrowth(reference: ScaleResult, large: ScaleResult): number {
  // Compare bytes over the same period, by whose end nearly all parts are committed. Later traffic
  // only grows with the wait for the slowest of many groups.
  return perPart(large, large.bytesByCalm) / perPart(reference, reference.bytesByCalm);
}
