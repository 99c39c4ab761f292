import { expect, test } from 'vitest';
import type { StoreAlert } from '../store/store-messages.ts';
import { Scope } from '../../../platform/runtime/scope.ts';
import { VirtualClock } from '../../../kernel/testing/virtual-clock.ts';
import { AlertPoster } from './alert-poster.ts';
import type { PostFailure } from './post-text.ts';

const hourMs = 3_600_000;
const busy = { reason: 'busy', isTemporary: true };

function setUp(respond: (attempt: number) => PostFailure | undefined = () => undefined) {
  const [clock, posts, reports] = [new VirtualClock(), [] as string[], [] as string[]];
  const poster = new AlertPoster(new Scope(clock), {
    post: async (text) => respond(posts.push(text)),
    linkOf: (job) => `https://lull.test/jobs/${job}`,
    report: (message) => reports.push(message),
  });
  const add = (job: string, kind: StoreAlert['kind'], name = job, detail = 'Detail.') =>
    poster.add({ kind, job, name, detail });
  return { clock, posts, reports, add };
}

test('a post is retried until it is accepted, with what is true by then', async () => {
  const { clock, posts, reports, add } = setUp((attempt) => (attempt < 3 ? busy : undefined));
  add('a', 'stalled');
  add('b', 'stalled');
  await clock.advance(6_000);
  add('a', 'done');
  add('b', 'resumed');
  await clock.advance(hourMs);
  expect(posts.slice(2)).toEqual(['The job “a” is done. Detail.\nhttps://lull.test/jobs/a']);
  expect(reports).toEqual([expect.stringContaining('will be retried: busy')]);
});

test.each([
  [busy, 14],
  [{ reason: 'gone', isTemporary: false }, 1],
])('the failure %o ends after %i attempts, and is reported', async (failure, attempts) => {
  const { clock, posts, reports, add } = setUp(() => failure);
  add('a', 'done');
  await clock.advance(5 * hourMs);
  expect(posts).toHaveLength(attempts);
  expect(reports.at(-1)).toMatch(`Check the address of --notify: ${failure.reason}.`);
});

test('many alerts share a post that ntfy accepts, and a failure comes first', async () => {
  const { clock, posts, add } = setUp();
  for (let n = 0; n < 500; n++) add(`${n}`, 'done', '🌊'.repeat(200));
  add('last', 'failed');
  await clock.advance(59_000);
  expect(posts).toHaveLength(1);
  await clock.advance(hourMs);
  expect(posts).toHaveLength(2);
  expect(posts[1]).toMatch(
    /^The job “last” has failed.*\n49\d more jobs have ended or stalled\.$/s,
  );
  expect(Buffer.byteLength(posts[1]!)).toBeLessThan(4_096);
});

test("a job's words carry no markup, mention, link, line break or key", () => {
  const { posts, add } = setUp();
  const words = `<!here> @all\r\nX: &\\n” https://a.test/#join=${'Ab-_'.repeat(11)}`;
  add('a', 'failed', words, words);
  const inert = "‹!here› ＠all X: ＆＼n' https:∕∕a․test/#join=…";
  expect(posts).toEqual([`The job “${inert}” has failed. ${inert}\nhttps://lull.test/jobs/a`]);
});
