// Measures the JavaScript heap and buffers that a process or tab retains after a garbage
// collection.
import type { Peer } from './cluster.ts';
import type { RunningProgram } from './user-shell.ts';

export type MemoryGauge = () => Promise<{ heapBytes: number; bufferBytes: number }>;

/** The environment in which a program must run for `programGauge` to measure it. */
export const probed = {
  NODE_OPTIONS: `--import=${new URL('../fixtures/memory-probe.mjs', import.meta.url).href}`,
};

/** Measures the last process that the program has started, or else the program itself. */
export function programGauge(program: RunningProgram): MemoryGauge {
  const last = (pattern: RegExp) => Number([...program.output.stderr.matchAll(pattern)].at(-1)![1]);
  const pid = last(/Probing process (\d+)/g);
  let samples = 0;
  return async () => {
    process.kill(pid, 'SIGUSR2');
    await program.prints(`bytes in sample ${samples++}.`);
    return {
      heapBytes: last(/(\d+) \+ \d+ bytes in sample/g),
      bufferBytes: last(/(\d+) bytes in sample/g),
    };
  };
}

export async function tabGauge({ profile, page }: Peer): Promise<MemoryGauge> {
  const devtools = await profile.context.newCDPSession(page);
  return async () => {
    await devtools.send('HeapProfiler.collectGarbage');
    const { usedSize, backingStorageSize } = await devtools.send('Runtime.getHeapUsage');
    return { heapBytes: usedSize, bufferBytes: backingStorageSize };
  };
}
