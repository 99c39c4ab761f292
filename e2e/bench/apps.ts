// Measures an app with three replicas: its first answer, latency, throughput and failover. Also the
// pause when a compiled program of 64 MiB moves.
import { notesProgram } from '../../worker/engines/testing/line-programs.ts';
import { hostCommandApp, hostListApp } from '../harness/test-apps.ts';
import { startAppLoad, writeWhileKilling } from '../harness/app-load.ts';
import { expect, openCluster, type Cluster } from '../harness/cluster.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const rounds = 6;
const streamed = 2_000;

export async function apps(): Promise<void> {
  for (const measure of [firstAnswers, calls, moves, takeOvers]) {
    const { cluster, close } = await openCluster({}, { browser: 'own' });
    try {
      await measure(cluster);
    } finally {
      await close();
    }
  }
}

/** The first call reads the last byte of a file of 20 MiB, which the owner has yet to send. */
async function firstAnswers(cluster: Cluster): Promise<void> {
  const { page } = (await cluster.donorsAndSubmitter(3)).submitter;
  const answers: { sentMiB: number; ms: number }[] = [];
  while (answers.length < 3)
    answers.push(
      await page.evaluate(async (code) => {
        let sentBytes = 0;
        const { send } = RTCDataChannel.prototype;
        RTCDataChannel.prototype.send = function (data: string | Blob | BufferSource) {
          sentBytes += (data as BufferSource).byteLength;
          Reflect.apply(send, this, [data]);
        };
        const words = Uint32Array.from({ length: 5 * 2 ** 20 }, () => Math.random() * 2 ** 32);
        const began = performance.now();
        const app = await globalThis.lull.host(code, { shared: { big: new Blob([words]) } });
        await app.call(words.byteLength - 1);
        const answer = { sentMiB: sentBytes / 2 ** 20, ms: performance.now() - began };
        RTCDataChannel.prototype.send = send;
        await app.uploaded();
        await app.end();
        return answer;
      }, `export const onCall = (at, _, task) => task.read('big', at, at + 1);`),
    );
  report(
    'sent before an app of 20 MiB answers, MiB',
    bootstrapMedian(answers.map(({ sentMiB }) => sentMiB)),
    10,
    `after ${intervalText(bootstrapMedian(answers.map(({ ms }) => ms)))} ms`,
    'at most',
  );
}

async function calls(cluster: Cluster): Promise<void> {
  const { page } = (await cluster.donorsAndSubmitter(3)).submitter;
  const id = await hostListApp(page);
  await expect
    .poll(() => page.evaluate((app) => globalThis.lull.app(app).copies(), id), { timeout: 60_000 })
    .toHaveLength(3);
  const single = startAppLoad(page, id, (n) => n);
  await single.more(300);
  await single.stop();
  report('a call to an app, ms', bootstrapMedian(single.tookMs), 30, '', 'at most');
  const rates: number[] = [];
  while (rates.length < rounds)
    rates.push(
      await page.evaluate(
        async ([app, count]) => {
          const began = performance.now();
          const places = new Set<unknown>();
          for await (const place of globalThis.lull.app(app).stream(Array(count).keys()))
            places.add(place);
          return (1_000 * places.size) / (performance.now() - began);
        },
        [id, streamed] as const,
      ),
    );
  report('calls a second to one app', bootstrapMedian(rates), 500, 'a stream from one tab');
}

async function moves(cluster: Cluster): Promise<void> {
  const { donors, submitter } = await cluster.donorsAndSubmitter(2);
  const { page } = submitter;
  const id = await hostCommandApp(
    page,
    'notes',
    { notes: await notesProgram(64) },
    { replicas: 1 },
  );
  const keptAt = () =>
    Promise.all(
      donors.map((donor) => donor.page.evaluate((app) => globalThis.lull.app(app).info?.here, id)),
    );
  const talk = startAppLoad(page, id, (n) => `note ${n}`);
  await talk.more(5);
  const stopsMs: number[] = [];
  while (stopsMs.length < rounds) {
    // Wait for a donor without a replica, so that each move transfers the entire state.
    await expect.poll(keptAt, { timeout: 60_000 }).toContain(false);
    const before = talk.tookMs.length;
    await page.evaluate((app) => globalThis.lull.app(app).move(), id);
    await talk.more(5);
    stopsMs.push(Math.max(...talk.tookMs.slice(before)));
  }
  await talk.stop();
  expect(talk.answers).toEqual(talk.answers.map((_, n) => String(n + 1)));
  report(
    'the longest call while an app of 64 MiB moves, ms',
    bootstrapMedian(stopsMs),
    150,
    `${talk.answers.length} calls, all in order`,
    'at most',
  );
}

async function takeOvers(cluster: Cluster): Promise<void> {
  const list = {
    host: hostListApp,
    write: (text: string) => text,
    read: 'all',
    rows: (answer: unknown) => answer as string[],
  };
  report(
    'take-over after a killed primary, ms',
    bootstrapMedian(await writeWhileKilling(cluster, { ...list, kills: rounds })),
    2_000,
    '',
    'at most',
  );
}
