// What the start of a pandas job costs a new donor with many cores. The cores are only reported, so
// on a smaller machine the CPU time is meaningful and the wall time is not. CORES selects cases.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright';
import { Profile, waitForMembers } from '../harness/profile.ts';
import { trackWebRtcBytes, webRtcBytes } from '../harness/webrtc-bytes.ts';
import { cpuSecondsByProcess } from './browser-cpu-time.ts';
import { browserMiB } from './process-memory.ts';

declare global {
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var storeBytesRead: number;
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var sandboxesOpened: number;
}

const sampleEveryMs = 500;

/** Items sleep, so that the workers that have started add little CPU time. */
const code = `
import time
import pandas as pd

calls = 0

def run(item):
    global calls
    calls += 1
    pd.DataFrame({"key": [1, 1, 2], "value": [1.0, 2.0, 3.0]}).groupby("key").sum()
    if calls > 1:
        time.sleep(1)
    return calls == 1
`;

export async function coldStart(site: string, submitter: Page): Promise<void> {
  for (const cores of (process.env['CORES'] ?? '2,8,16').split(',').map(Number)) {
    const profile = await Profile.open();
    try {
      const donor = await openDonor(profile, site, cores);
      await waitForMembers(submitter, 2);
      console.log(`${cores} cores: ${await measure(donor, submitter)}`);
    } finally {
      await profile.close();
    }
  }
}

async function openDonor(profile: Profile, site: string, cores: number): Promise<Page> {
  await profile.context.addInitScript(reportMachine, {
    hardwareConcurrency: cores,
    deviceMemory: 8,
  });
  await profile.context.addInitScript(countStoreReads);
  await profile.context.addInitScript(countSandboxes);
  await trackWebRtcBytes(profile.context.pages()[0]!);
  const page = await profile.tab(site);
  // Workers without a core of their own would take each other for another program.
  await page.evaluate(() =>
    globalThis.lull.donate(true, { idleAfterSeconds: 0, whenBusy: 'ignore' }),
  );
  return page;
}

async function measure(donor: Page, submitter: Page): Promise<string> {
  const browser = donor.context();
  const [cpuBefore, mibBefore] = [await cpuSecondsByProcess(browser), await browserMiB(browser)];
  const began = performance.now();
  const submitted = await submit(submitter);
  let [peakMiB, started, workers] = [0, 0, 0];
  while (started === 0 || started < workers) {
    await sleep(sampleEveryMs);
    peakMiB = Math.max(peakMiB, await browserMiB(browser));
    started = await submitted.evaluate(({ state }) => {
      if (state.error !== '') throw new Error(state.error);
      return state.started;
    });
    // Until the first result, the donor is still learning how many fit in its memory.
    if (started > 0) workers = Math.max(workers, await runningWorkers(donor));
  }
  const wallSeconds = (performance.now() - began) / 1_000;
  const cpuSeconds = [...(await cpuSecondsByProcess(browser))].map(
    ([id, seconds]) => seconds - (cpuBefore.get(id) ?? 0),
  );
  const networkBytes = await webRtcBytes(donor);
  const { limits, storeBytes, sandboxes } = await donor.evaluate(() => ({
    limits: globalThis.lull.metrics().resources.limits,
    storeBytes: globalThis.storeBytesRead,
    sandboxes: globalThis.sandboxesOpened,
  }));
  await submitted.evaluate(({ job }) => job.cancel());
  const mib = (bytes: number) => `${(bytes / 2 ** 20).toFixed(1)} MiB`;
  return [
    `${started} workers of ${sandboxes} opened (limits: ${limits.cores} cores, ${limits.memoryMiB} MiB)`,
    `${cpuSeconds.reduce((sum, one) => sum + one).toFixed(1)} CPU s`,
    // The others mostly draw the dashboard, so their time grows with the wall time.
    `${Math.max(...cpuSeconds).toFixed(1)} of them in the busiest process (the sandboxes')`,
    `${wallSeconds.toFixed(1)} s until each has a result`,
    `${mib(storeBytes)} from the store`,
    `${mib(networkBytes)} over WebRTC`,
    `${Math.round(peakMiB - mibBefore)} MiB more memory at the peak`,
  ].join(', ');
}

/** `state.started`: how many workers have given their first result. */
const submit = (submitter: Page) =>
  submitter.evaluateHandle(async (source) => {
    const job = await globalThis.lull.submit({
      name: 'cold start',
      runtime: 'python',
      code: source,
      inputs: { range: [0, 2_000] },
      limits: { itemMs: 600_000 },
    });
    const state = { started: 0, error: '' };
    void (async () => {
      for await (const result of job.asCompleted()) {
        if ('error' in result) throw new Error(result.error.message);
        if (result.value === true) state.started++;
      }
      throw new Error(`The job has ended. ${job.reason}`);
    })().catch((error: unknown) => (state.error = String(error)));
    return { job, state };
  }, code);

const runningWorkers = (donor: Page) =>
  donor.evaluate(
    () => globalThis.lull.metrics().running.filter(({ phase }) => phase === 'running').length,
  );

function reportMachine(facts: Record<string, number>): void {
  for (const [name, value] of Object.entries(facts))
    Object.defineProperty(Navigator.prototype, name, { value });
}

function countSandboxes(): void {
  globalThis.sandboxesOpened = 0;
  const { postMessage } = MessagePort.prototype;
  MessagePort.prototype.postMessage = function (...args: [message: { t?: unknown } | undefined]) {
    if (args[0]?.t === 'open') globalThis.sandboxesOpened++;
    postMessage.apply(this, args);
  };
}

function countStoreReads(): void {
  globalThis.storeBytesRead = 0;
  const { get } = IDBObjectStore.prototype;
  IDBObjectStore.prototype.get = function (key) {
    const request = get.call(this, key);
    request.addEventListener('success', () => {
      const values: unknown[] = [request.result];
      for (const value of values) {
        if (value instanceof ArrayBuffer || ArrayBuffer.isView(value))
          globalThis.storeBytesRead += value.byteLength;
        else if (value instanceof Object) values.push(...Object.values(value));
      }
    });
    return request;
  };
}
