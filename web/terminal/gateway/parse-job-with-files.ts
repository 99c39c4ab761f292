// Parses a job, or items to append, followed by binary data, as the Python client sends them.
// Unlike the files of a form, these files are never held in memory.
//
//   body = length of the head (4 bytes, big-endian), head, JSON, shared files, bytes, files
//   head = { "jobBytes": 120, "shared": [["data/a.csv", 4096]], "bytes": [2048], "files": [9000] }
//
// In the JSON, a number in "$bytes" or "$file" is an index into the last two lists. An optional list
// "modified" has the date of each of these parts, in their order and in ms since 1970, or 0.
import * as v from 'valibot';
import { badInput } from '../../client/sdk/errors.ts';
import type { JobSpec } from '../../client/api/types.ts';
import type { Attachments } from '../../data/text/json/typed-json.ts';
import { parseJobRequest } from './parse-job-request.ts';

export const jobWithFilesType = 'application/vnd.lull.job-with-files';

const lengthBytes = 4;
const natural = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const sizes = v.optional(v.array(natural), []);
const headSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    jobBytes: natural,
    shared: v.array(v.tuple([v.string(), natural])),
    bytes: sizes,
    files: sizes,
    modified: v.optional(v.array(v.number()), []),
  }),
);

interface BodyParts {
  readonly json: string;
  readonly shared: Record<string, Blob>;
  readonly attachments: Attachments;
}

/** @throws LullError 'bad-input' for a malformed body */
export async function parseJobWithFiles(body: Blob): Promise<JobSpec> {
  const { json, shared, attachments } = await splitBody(body);
  return { ...(await parseJobRequest(new Response(json), attachments)), shared };
}

/** @throws LullError 'bad-input' for a malformed body */
export async function splitBody(body: Blob): Promise<BodyParts> {
  let at = 0;
  const take = (bytes: number): Blob => {
    if (at + bytes > body.size) throw badInput('The request body is shorter than its head says.');
    return body.slice(at, (at += bytes));
  };
  const headBytes = new DataView(await take(lengthBytes).arrayBuffer()).getUint32(0);
  const head = v.safeParse(headSchema, await take(headBytes).text());
  if (!head.success) throw badInput('The head of the request body is invalid.');
  const json = await take(head.output.jobBytes).text();
  const dates = head.output.modified.values();
  const takeFile = (bytes: number) =>
    new File([take(bytes)], '', { lastModified: dates.next().value ?? 0 });
  const shared = Object.fromEntries(
    head.output.shared.map(([path, bytes]) => [path, takeFile(bytes)]),
  );
  const bytes: Uint8Array[] = [];
  for (const size of head.output.bytes)
    bytes.push(new Uint8Array(await takeFile(size).arrayBuffer()));
  return { json, shared, attachments: { bytes, files: head.output.files.map(takeFile) } };
}
