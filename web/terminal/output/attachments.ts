// Lines of typed JSON whose large byte strings travel raw, as attachments ahead of their line
// (docs/reference/http.md). Read by web/python/lull/_transport/lines.py.
import { filesIn, readFiles } from '../../lib/encoding/file-values.ts';
import { base64Of } from '../../data/values/base64.ts';
import { toTypedJson } from '../../data/text/json/typed-json.ts';

export const attachmentsType = 'application/vnd.lull.attachments';

/** Below this size, a write of its own costs more than base64. */
const attachmentBytesMin = 4 * 1024;

export async function toLineWithAttachments(value: object): Promise<(string | Uint8Array)[]> {
  await readFiles(filesIn(value));
  const attachments: Uint8Array[] = [];
  const line = toTypedJson(value, (bytes) =>
    bytes.length < attachmentBytesMin ? base64Of(bytes) : attachments.push(bytes) - 1,
  );
  return [...attachments.flatMap((bytes) => [`#${bytes.length}\n`, bytes]), `${line}\n`];
}
