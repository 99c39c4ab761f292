import { expect, test } from 'vitest';
import { parseJsonForPython } from '../../data/text/json/python-json.ts';
import { parseJobRequest } from './parse-job-request.ts';

test.each(['42', 'run-7', '1.10', '12345678901234567890'])(
  'a form passes the seed %s as written',
  async (seed) => {
    const form = new FormData();
    form.set('seed', seed);
    expect(await parseJobRequest(new Response(form))).toMatchObject({ seed });
  },
);

test.each(['audited', 'adaptive', 3])(
  'a form takes the redundancy %s without quotes',
  async (redundancy) => {
    const form = new FormData();
    form.set('redundancy', String(redundancy));
    expect(await parseJobRequest(new Response(form))).toMatchObject({ redundancy });
  },
);

test('a Python job gets its JSON as json.loads reads it', async () => {
  const items = [
    '2.0',
    '{"2": [1e3, "],\\":"], "1": {}}',
    '7',
    '{"dose": 2.0, "price": "$5", "$note": "{\\"$date\\":"}',
  ];
  const expected = {
    inputs: { items: items.map(parseJsonForPython) },
    args: parseJsonForPython('1.0'),
  };
  const body = (runtime: string, inputs: string) =>
    new Response(`{"runtime": "${runtime}", "inputs": ${inputs}, "args": 1.0}`);
  const form = new FormData();
  for (const [name, value] of Object.entries({
    runtime: 'python',
    inputs: `${items.join('\r\n')}\n\n`,
    args: '1.0',
  }))
    form.set(name, value);
  for (const request of [
    body('python', `[${items.join()}]`),
    body('python', `{"items": [${items.join()}]}`),
    new Response(form),
  ])
    expect(await parseJobRequest(request)).toMatchObject(expected);
  expect(await parseJobRequest(body('python', '{"range": [0, 2]}'))).toMatchObject({
    inputs: { range: [0, 2] },
  });
  expect(await parseJobRequest(body('js', '[2.0]'))).toMatchObject({
    inputs: { items: [2] },
    args: 1,
  });
});
