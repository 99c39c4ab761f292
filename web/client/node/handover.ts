// A peer in Node keeps nothing after it exits, so closing waits for other peers to take its data.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from '../sdk/remote/remote-net.ts';
import type { SoleCopyIds } from '../api/connection-types.ts';
import { describeSoleCopies } from '../sdk/remote/sole-copies.ts';

export interface Handover {
  /** The unfinished jobs and the files that no other online peer has. */
  soleCopies(): Promise<SoleCopyIds>;
  /**
   * Closes the connection. The process does not exit until this is called. It first waits until
   * other peers have the jobs that you never awaited and the files that you never used, and reports
   * what else is lost. With `wait`, it waits for all sole copies or for none.
   */
  close(options?: { readonly wait?: boolean }): Promise<void>;
}

const pollMs = 250;

/** One listener serves any number of connections. */
const atExit = new Set<() => void>();
process.on('exit', () => atExit.forEach((report) => report()));

export function handoverOf(
  { net: { close: disconnect }, soleCopies }: Connection,
  closed: Promise<void>,
  onNotice: (message: string) => void,
): Handover {
  const names = () => describeSoleCopies(soleCopies.ids);
  const reportLoss = () => {
    if (atExit.delete(reportLoss) && names() !== '')
      onNotice(`Closed while no other online peer had ${names()}, which may now be lost.`);
  };
  atExit.add(reportLoss);
  closed.then(reportLoss, reportLoss);

  async function waitWhile(isNeeded: () => boolean): Promise<void> {
    const waits = () => atExit.has(reportLoss) && isNeeded();
    for (let isReported = false; waits();) {
      await sleep(pollMs);
      await soleCopies.refresh();
      if (isReported || !waits() || names() === '') continue;
      isReported = true;
      onNotice(
        `Only this process has ${names()}. Waiting for a donor or a store ("lull store") to take a copy; Ctrl-C gives up.`,
      );
    }
  }

  return {
    async soleCopies() {
      await soleCopies.refresh();
      return soleCopies.ids;
    },
    async close(options) {
      const isNeeded = () => (options?.wait ? names() !== '' : soleCopies.hasUnused);
      if (options?.wait !== false) {
        if (soleCopies.ids.files.length > 0) await soleCopies.refresh();
        if (isNeeded()) await waitWhile(isNeeded);
      }
      reportLoss();
      disconnect();
      return closed;
    },
  };
}

/** The jobs of an embedded site end with it in any case. */
export const withoutHandover = (
  { net: { close: disconnect } }: Connection,
  closed: Promise<void>,
): Handover => ({
  soleCopies: async () => ({ jobs: [], files: [] }),
  close() {
    disconnect();
    return closed;
  },
});
