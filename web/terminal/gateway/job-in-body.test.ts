import { expect, test } from 'vitest';
import { jobIn } from './job-in-body.ts';

test.each(['42', 'run-7', '1.10', '12345678901234567890'])('a form passes the seed %s as written', async (seed) => {
  const form = new FormData();
  form.set('seed', seed);
  expect(await jobIn(new Response(form))).toMatchObject({ seed });
});
