// Parses a job that is followed by the contents of its shared files, as the Python client sends it.
// Unlike a form, this is never held in memory.
//
//   body = length of the head (4 bytes, big-endian), head, job, contents of each file
//   head = { "jobBytes": 120, "shared": [["data/a.csv", 4096]] }
import * as v from 'valibot';
import { badInput } from '../../sdk/errors.ts';
import type { JobSpec } from '../../sdk/types.ts';
import { parseJobRequest } from './parse-job-request.ts';

export const jobWithFilesType = 'application/vnd.lull.job-with-files';

const lengthBytes = 4;
const natural = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const headSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ jobBytes: natural, shared: v.array(v.tuple([v.string(), natural])) }),
);

/** @throws LullError 'bad-input' for a malformed body */
export async function parseJobWithFiles(body: Blob, encodedValues: boolean): Promise<JobSpec> {
  let at = 0;
  const take = (bytes: number): Blob => {
    if (at + bytes > body.size) throw badInput('The request body is shorter than its head says.');
    return body.slice(at, (at += bytes));
  };
  const headBytes = new DataView(await take(lengthBytes).arrayBuffer()).getUint32(0);
  const head = v.safeParse(headSchema, await take(headBytes).text());
  if (!head.success) throw badInput('The head of the request body is invalid.');
  const job = new Response(await take(head.output.jobBytes).arrayBuffer());
  const shared = Object.fromEntries(head.output.shared.map(([path, bytes]) => [path, take(bytes)]));
  return { ...(await parseJobRequest(job, encodedValues)), shared };
}
